import hashlib

from celery import Celery
from django.apps import apps
from django.db import DatabaseError

app = Celery("photos")
app.config_from_object("django.conf:settings", namespace="CELERY")


@app.task(autoretry_for=(DatabaseError,), max_retries=None, default_retry_delay=5)
def add_checksum(key):
    upload = apps.get_model("photos.Upload").objects.get(pk=key)
    with upload.file.open() as file:
        upload.checksum = hashlib.sha256(file.read()).hexdigest()
    upload.save(update_fields=["checksum"])
