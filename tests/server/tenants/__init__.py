"""Two tenants on real servers: whatever the shop sends, it sees and changes nothing of the bank. tests/README.md describes the test."""
