from django.db import models


class Upload(models.Model):
    file = models.FileField()
    # The worker fills it in.
    checksum = models.TextField(default="")
