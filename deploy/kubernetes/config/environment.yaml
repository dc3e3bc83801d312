# Pin the image to its digest. Put your own here: docs/reference/environments.md describes it. As it is, it allows no fault.
name: nowhere
kubernetes: { kubeconfig: in-cluster, context: in-cluster }
watchdog: { job: { namespace: firedrill, image: 'registry.invalid/firedrill:0.5.0', serviceAccount: firedrill } }
