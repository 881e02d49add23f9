# Deploys dcp in front of a database with `kubectl apply -k`. See docs/kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - deployment.yaml
  - service.yaml
  - peers.yaml
  - disruption.yaml
configMapGenerator:
  - name: dcp
    files: [dcp.ini]
secretGenerator:
  - name: dcp
    # Generate the key with: openssl rand -hex 32 >peer.key
    files: [userlist.txt, peer.key]
generatorOptions:
  # Keep the names stable: dcp reloads changed files automatically, so the pods do not need to restart.
  disableNameSuffixHash: true
