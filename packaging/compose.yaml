# A small cluster for development: three nodes and a router in one container, with their data in a volume.
# It needs the image `torc`; Containerfile says how to build that.
#
#     docker compose -f packaging/compose.yaml up --wait
#     redis-cli -p 7379 SET greeting hello
#     docker compose -f packaging/compose.yaml exec torc torc-admin status
#     docker compose -f packaging/compose.yaml down          # with --volumes, this deletes the data too
#
# The cluster has no password and no TLS. Only this machine reaches it, and the other services of the project at torc:7379.
name: torc
services:
  torc:
    image: torc
    # A registry may have a stranger's image of that name.
    pull_policy: never
    # A published port does not arrive on the container's loopback, so the router listens on all addresses.
    command: [torc-admin, dev, up, --no-load, --respawn, --set, "resp.listen=[::]:7379", --set, insecure=true, --set, memory=256MiB]
    # The cluster stores the name of its machine, which would otherwise change with each new container.
    hostname: torc
    working_dir: /var/lib/torc
    volumes:
      - data:/var/lib/torc
    ports:
      - 127.0.0.1:7379:7379
    init: true
    # EXISTS needs a shard with a leader, which PING does not. With -e, an error reply is a failure.
    healthcheck:
      test: [CMD, redis-cli, -e, -p, "7379", EXISTS, health]
      interval: 5s
      timeout: 5s
      start_period: 60s
    stop_grace_period: 60s
volumes:
  data:
