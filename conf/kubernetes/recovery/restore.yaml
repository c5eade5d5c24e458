# Restores the last backup of backup.yaml into a new volume for the pod paddock-0, after the loss of all volumes. No server
# may run meanwhile: docs/restore.md has the steps. The job refuses a volume that holds data.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  # The name and the spec are those that the StatefulSet would give it.
  name: data-paddock-0
  labels: {app.kubernetes.io/name: paddock}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: paddock-restore
  labels: {app.kubernetes.io/name: paddock-restore}
spec:
  backoffLimit: 2
  template:
    metadata:
      labels: {app.kubernetes.io/name: paddock-restore}
    spec:
      restartPolicy: Never
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        # The ids of the servers. Remove all three on OpenShift.
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: restore
          image: paddock
          command: [paddock, restore, --from, /backups/paddock, --data-dir, /data]
          # It holds the whole tree in memory, as a server does.
          resources:
            requests: {cpu: 250m, memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: backups, mountPath: /backups, readOnly: true}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: data-paddock-0}
        - name: backups
          persistentVolumeClaim: {claimName: paddock-backups}
