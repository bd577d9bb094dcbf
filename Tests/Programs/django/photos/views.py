import hashlib

from django.core.files.storage import default_storage
from django.http import HttpResponse, JsonResponse
from django.urls import path

from .models import Upload
from .tasks import add_checksum

VERSION = "1"


def stored_checksum(name):
    if not default_storage.exists(name):
        return None
    with default_storage.open(name) as file:
        return hashlib.sha256(file.read()).hexdigest()


def uploads(request):
    if request.method == "GET":
        rows = [row | {"stored": stored_checksum(row["file"])} for row in Upload.objects.values()]
        return JsonResponse(rows, safe=False)
    add_checksum.delay(Upload.objects.create(file=request.FILES["file"]).pk)
    return HttpResponse(status=201)


def version(request):
    return HttpResponse(VERSION)


urlpatterns = [path("uploads", uploads), path("version", version), path("healthz", version)]
