"""A migration that fails on the site's rows, after it has deleted a column."""

from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("photos", "0002_caption")]
    operations = [
        migrations.RemoveField("Upload", "checksum"),
        migrations.RunSQL("CREATE UNIQUE INDEX unique_caption ON photos_upload (caption)"),
    ]
