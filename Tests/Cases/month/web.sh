#!/bin/sh
# Serves its release, its greeting and its secret, and sends back what is posted to /cgi-bin/echo.
echo "web release $RELEASE starts on $(hostname)"
if [ -n "$BROKEN" ]; then
    echo "Traceback (most recent call last):"
    echo '  File "/app/settings.py", line 12, in <module>'
    echo "KeyError: release $RELEASE is broken"
    exit 1
fi
mkdir -p /tmp/www/cgi-bin
echo "release $RELEASE $GREETING $(cat /run/secrets/token)" >/tmp/www/index.html
cat >/tmp/www/cgi-bin/echo <<'SCRIPT'
#!/bin/sh
head -c "$CONTENT_LENGTH" >"/tmp/upload.$$"
printf 'Content-Type: application/octet-stream\r\n\r\n'
cat "/tmp/upload.$$"
rm "/tmp/upload.$$"
SCRIPT
chmod +x /tmp/www/cgi-bin/echo
trap 'exit 0' TERM
busybox httpd -f -vv -p 8080 -h /tmp/www &
wait
