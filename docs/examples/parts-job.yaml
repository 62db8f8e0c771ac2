# Sends one plan from four pods: see docs/scale.md. Needs Kubernetes 1.29 or later.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: fwit-results
spec:
  accessModes: [ReadWriteMany]
  # Name a class with shared storage, such as NFS, EFS or Filestore. The default class is often a
  # disk for one node, with which the claim stays pending.
  storageClassName: shared-storage
  resources:
    requests:
      storage: 10Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: fwit-load
spec:
  completionMode: Indexed
  # Both must be the number in --part.
  completions: 4
  parallelism: 4
  # A part that fails is not repeated, and the others finish their cleanup.
  backoffLimitPerIndex: 0
  template:
    spec:
      restartPolicy: Never
      securityContext:
        # The group of fwit's image. Most drivers ignore this for a shared volume, whose folder must
        # then be writable for user 65532.
        fsGroup: 65532
      # Time for the cleanup if the Job is deleted.
      terminationGracePeriodSeconds: 120
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              batch.kubernetes.io/job-name: fwit-load
      containers:
        - name: fwit
          image: registry.example/fwit # The image from `cargo xtask package`, or any other with fwit.
          command: [fwit]
          args:
            - run
            - /plan/plan.json
            - --part=auto/4
            - --start-at=$(START_AT)
            - --run-id=$(RUN_ID)
            - --output=$(RUN_ID)/run.json
          workingDir: /results
          envFrom:
            - configMapRef:
                name: fwit-run
          resources:
            # No CPU limit, because throttling would add to the latencies.
            requests:
              cpu: "2"
              memory: 512Mi
          volumeMounts:
            - name: plan
              mountPath: /plan
            - name: results
              mountPath: /results
      volumes:
        - name: plan
          configMap:
            name: fwit-plan
        - name: results
          persistentVolumeClaim:
            claimName: fwit-results
---
# `kubectl cp` needs a running pod with tar. Kubernetes restarts this one when its command ends.
apiVersion: v1
kind: Pod
metadata:
  name: fwit-results
spec:
  containers:
    - name: files
      image: busybox
      command: [sleep, "86400"]
      volumeMounts:
        - name: results
          mountPath: /results
          readOnly: true
  volumes:
    - name: results
      persistentVolumeClaim:
        claimName: fwit-results
