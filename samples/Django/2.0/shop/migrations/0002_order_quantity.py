from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("shop", "0001_initial")]
    operations = [
        migrations.AddField(model_name="order", name="quantity", field=models.PositiveIntegerField(blank=True, null=True)),
    ]
