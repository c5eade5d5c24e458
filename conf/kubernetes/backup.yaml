# Daily backups of the servers of paddock.yaml. Set suspend to false to start them. See docs/backup.md.
# scripts/manifests generates this file from conf/helm/paddock.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: paddock-backups
  annotations: {helm.sh/resource-policy: keep}
  labels: {app.kubernetes.io/name: paddock-backup, app.kubernetes.io/component: paddock-backup}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 20Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: paddock-backup
  labels: {app.kubernetes.io/name: paddock-backup, app.kubernetes.io/component: paddock-backup}
spec:
  suspend: true
  schedule: "0 2 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 21600
      template:
        metadata:
          # Not the servers' label, or their Service would send clients here.
          labels: {app.kubernetes.io/name: paddock-backup, app.kubernetes.io/component: paddock-backup}
        spec:
          restartPolicy: Never
          enableServiceLinks: false
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: paddock-backups}
          containers:
            - name: backup
              image: paddock
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              # With etcd keys or protected znodes, add `--digest, super` and put the password into the Secret below.
              command: [paddock, backup, --keep, "30", /backups/paddock]
              env:
                - name: PADDOCK_SERVER
                  value: paddock-0.paddock-headless:2181,paddock-1.paddock-headless:2181,paddock-2.paddock-headless:2181
                - name: PADDOCK_PASSWORD
                  valueFrom:
                    secretKeyRef: {name: paddock-backup, key: password, optional: true}
              resources:
                requests: {cpu: 100m, memory: 128Mi}
              volumeMounts:
                - {name: backups, mountPath: /backups}
