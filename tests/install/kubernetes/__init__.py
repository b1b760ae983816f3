"""The chart on a real Kubernetes; see run.sh."""
