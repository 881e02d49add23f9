"""A cluster of three nodes, in new namespaces without a route out.

etcd, the API server, the controllers, the scheduler, kube-proxy and CoreDNS are real. The kubelet is a stand-in,
because a real one changes the machine's sysctls and cgroups.
"""
