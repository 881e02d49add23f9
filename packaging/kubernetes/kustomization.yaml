# dcp in front of a database, with `kubectl apply -k`. See docs/kubernetes.md.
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
    # Make the key with: openssl rand -hex 32 >peer.key
    files: [userlist.txt, peer.key]
generatorOptions:
  # Under the same name: dcp takes up what has changed by itself, and no pod has to start anew for it.
  disableNameSuffixHash: true
