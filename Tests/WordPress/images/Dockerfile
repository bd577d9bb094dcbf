# The archives in base/ are Debian roots, so no registry is needed. ../prepare puts them there.
FROM scratch AS db
ADD base/mariadb.tar /
COPY start-db /
ENV PATH=/usr/bin:/usr/sbin
CMD ["/start-db"]

FROM scratch AS wordpress
ADD base/wordpress.tar /
ENV PATH=/usr/bin:/usr/sbin

FROM wordpress AS web
COPY rows.php /var/lib/wordpress/wp-content/mu-plugins/
STOPSIGNAL SIGWINCH
CMD ["sh", "-c", ". /etc/apache2/envvars && mkdir -p $APACHE_RUN_DIR && exec apache2 -D FOREGROUND"]
