FROM scratch
COPY busybox serve /bin/
CMD ["/bin/busybox", "nc", "-ll", "-p", "8080", "-e", "/bin/busybox", "sh", "/bin/serve"]
