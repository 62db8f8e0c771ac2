# Runs an exported k6 script with k6-operator: see docs/reference/export.md. Not tested on Kubernetes.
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
apiVersion: k6.io/v1alpha1
kind: TestRun
metadata:
  name: fwit-plan
spec:
  parallelism: 4
  script:
    configMap:
      name: fwit-plan
      file: plan.k6.js
  runner:
    env:
      - name: RUNNER
        valueFrom:
          fieldRef:
            fieldPath: metadata.name
      - name: K6_OUT
        value: json=/results/$(RUNNER).json.gz
      - name: FWIT_SUMMARY
        value: /results/$(RUNNER).summary.json
      - name: FWIT_API_KEY
        valueFrom:
          secretKeyRef:
            name: fwit-key
            key: key
            optional: true
    volumes:
      - name: results
        persistentVolumeClaim:
          claimName: fwit-results
    volumeMounts:
      - name: results
        mountPath: /results
