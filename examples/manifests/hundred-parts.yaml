# An indexed Job with a hundred completions, eight at a time. Each pod gets its index in JOB_COMPLETION_INDEX.
apiVersion: batch/v1
kind: Job
metadata:
  name: parts
spec:
  completions: 100
  parallelism: 8
  completionMode: Indexed
  template:
    spec:
      runtimeClassName: process
      restartPolicy: Never
      containers:
      - name: part
        command: ["sh", "-c", "echo part $JOB_COMPLETION_INDEX is done"]
        resources:
          requests:
            cpu: 10m
            memory: 8Mi
