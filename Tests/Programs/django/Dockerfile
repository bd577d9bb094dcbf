# The archives in base/ stand for 'FROM python' and 'RUN pip install'. The test copies them from ../layers.
FROM scratch
ADD base/base.tar.gz base/python.tar.gz /
ADD base/packages-2.5.1.tar.gz /
COPY --chown=1000:1000 media /app/media
COPY root /
ENV PATH=/usr/local/bin:/usr/bin PYTHONUNBUFFERED=1 DJANGO_SETTINGS_MODULE=photos.settings
WORKDIR /app
COPY manage.py .
COPY photos photos
USER django
EXPOSE 8000
HEALTHCHECK --interval=5s --start-period=45s CMD wget -qO- http://127.0.0.1:8000/healthz
CMD ["gunicorn", "--bind", "0.0.0.0:8000", "--threads", "4", "django.core.wsgi:get_wsgi_application()"]
