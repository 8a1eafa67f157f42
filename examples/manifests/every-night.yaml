# A CronJob that runs at 02:00 Berlin time. To run it now: kubectl create job --from=cronjob/tidy now
apiVersion: batch/v1
kind: CronJob
metadata:
  name: tidy
spec:
  schedule: "0 2 * * *"
  timeZone: Europe/Berlin
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600 # a missed run is made up until 03:00
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        spec:
          runtimeClassName: process
          restartPolicy: Never
          containers:
          - name: tidy
            command: ["sh", "-c", "echo tidied up at $(date)"]
            resources:
              requests:
                cpu: 10m
                memory: 8Mi
