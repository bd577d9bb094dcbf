# The smallest application that the sample application's client can write to. Run ./prepare once.
name: book

services:
  book:
    build: .
    init: true
    volumes: [rows:/data]
    expose: [8080]
    x-martlet:
      domains: ["${DOMAIN}"]

volumes:
  rows:
    x-martlet: {standby: 5s}
