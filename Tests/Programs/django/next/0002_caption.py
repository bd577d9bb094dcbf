"""The migration of the second version. The first version keeps working on its result."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("photos", "0001_initial")]
    operations = [
        migrations.AddField("Upload", "caption", models.TextField(db_default="")),
        migrations.RunSQL("UPDATE photos_upload SET caption = 'migrated'"),
    ]
