"""Crosses conditions of a cluster with operations and protocols. The expectations are in table.py."""
