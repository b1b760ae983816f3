"""Each part has a function test(), which finds an empty Kubernetes."""
