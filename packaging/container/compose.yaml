# Three nodes on one machine, at 127.0.0.1:9092 to 9094, with their status pages at the ports 9644 to 9646.
#   docker compose -f packaging/container/compose.yaml up
# Clients in containers of this network connect to chronik-1:29092, and so does chronikctl, with --bootstrap.
# For other machines, set HOST_IP to a private address of this one.
name: chronik

x-node: &node
  image: chronik
  pull_policy: never
  restart: on-failure
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 90s
  healthcheck:
    test: [CMD, chronikctl, cluster, health]
    interval: 10s

x-cluster: &cluster
  CHRONIK_CLUSTER_ENABLED: "true"
  CHRONIK_CLUSTER_PEERS: chronik-1:9092,chronik-2:9092,chronik-3:9092
  CHRONIK_CLUSTER_RAISE_TWO_REPLICAS: "true"
  CHRONIK_BROKER_RPC_LISTEN: 0.0.0.0:19092

services:
  chronik-1:
    <<: *node
    environment:
      <<: *cluster
      CHRONIK_NODE_ID: "1"
      CHRONIK_BROKER_ADVERTISED_LISTENER: ${HOST_IP:-127.0.0.1}:9092
      CHRONIK_BROKER_LISTENERS: INSIDE@0.0.0.0:29092;protocol=plaintext;advertised=chronik-1:29092
    ports: ["${HOST_IP:-127.0.0.1}:9092:9092", "127.0.0.1:9644:9644"]
    volumes: ["data-1:/var/lib/chronik"]
  chronik-2:
    <<: *node
    environment:
      <<: *cluster
      CHRONIK_NODE_ID: "2"
      CHRONIK_BROKER_ADVERTISED_LISTENER: ${HOST_IP:-127.0.0.1}:9093
      CHRONIK_BROKER_LISTENERS: INSIDE@0.0.0.0:29092;protocol=plaintext;advertised=chronik-2:29092
    ports: ["${HOST_IP:-127.0.0.1}:9093:9092", "127.0.0.1:9645:9644"]
    volumes: ["data-2:/var/lib/chronik"]
  chronik-3:
    <<: *node
    environment:
      <<: *cluster
      CHRONIK_NODE_ID: "3"
      CHRONIK_BROKER_ADVERTISED_LISTENER: ${HOST_IP:-127.0.0.1}:9094
      CHRONIK_BROKER_LISTENERS: INSIDE@0.0.0.0:29092;protocol=plaintext;advertised=chronik-3:29092
    ports: ["${HOST_IP:-127.0.0.1}:9094:9092", "127.0.0.1:9646:9644"]
    volumes: ["data-3:/var/lib/chronik"]

volumes:
  data-1:
  data-2:
  data-3:
