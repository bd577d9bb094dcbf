# The archives in base/ have Debian's programs, so no registry is needed. ../prepare puts them there.
FROM scratch AS base
ADD base/base.tar.gz /
ENV PATH=/usr/bin:/usr/sbin:/usr/lib/postgresql/17/bin

FROM base AS db
ADD base/postgresql.tar.gz /
COPY db /app
ENV PGDATA=/var/lib/postgresql/data PGHOST=/tmp PGUSER=postgres TZ=UTC
STOPSIGNAL SIGINT
CMD ["/app/start"]

FROM base AS cache
ADD base/redis.tar.gz /
CMD ["redis-server", "--save", "", "--protected-mode", "no"]

FROM base AS web
ADD base/python.tar.gz /
COPY web /app
CMD ["python3", "/app/server.py"]
