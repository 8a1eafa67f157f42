name: net
services:
  app: { image: "gossip.internal/default/app:v1", command: [serve] }
