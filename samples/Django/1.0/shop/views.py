from django.contrib.auth.decorators import login_required
from django.forms import modelform_factory
from django.http import HttpRequest, HttpResponse
from django.shortcuts import redirect, render

from shop.models import Order

OrderForm = modelform_factory(Order, exclude=["customer"])


@login_required
def orders(request: HttpRequest) -> HttpResponse:
    form = OrderForm(request.POST or None, instance=Order(customer=request.user))
    if form.is_valid():
        form.save()
        return redirect("orders")
    latest = Order.objects.filter(customer=request.user).order_by("-id")[:10]
    return render(request, "orders.html", {"form": form, "orders": latest})
