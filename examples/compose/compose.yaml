# gossip apply -f examples/compose --wait, then open port 8000 of any node.
name: visits

services:
  web:
    image: busybox:1.37
    command: httpd -f -p 80 -h /site
    stop_signal: SIGKILL # httpd ignores SIGTERM as process 1
    ports:
      - "${PORT:-8000}:80"
    volumes:
      - ./site:/site:ro
    depends_on:
      redis:
        condition: service_healthy
    deploy:
      replicas: 2

  redis:
    image: redis:7.4
    command: redis-server --appendonly yes --dir /data --protected-mode no
    volumes:
      - data:/data
    healthcheck:
      test: redis-cli ping
      interval: 2s

volumes:
  data:
