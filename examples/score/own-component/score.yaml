apiVersion: score.dev/v1b1
metadata:
  name: client
containers:
  main:
    image: busybox
    command: [sh, -c, 'echo "The API is at $API_URL"; sleep infinity']
    variables:
      API_URL: ${resources.api.url}
resources:
  api:
    type: rest-api
    params: { schema: public }
