from django.conf import settings
from django.db import models


class Order(models.Model):
    customer = models.ForeignKey(settings.AUTH_USER_MODEL, on_delete=models.CASCADE)
    item = models.CharField(max_length=100)
    # Nullable, because version 1.0 still inserts rows without this column.
    quantity = models.PositiveIntegerField(null=True, blank=True)
