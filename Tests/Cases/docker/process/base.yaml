services:
  base:
    image: ${REGISTRY}/behavior:shaped
    environment: {INHERITED: from base}
