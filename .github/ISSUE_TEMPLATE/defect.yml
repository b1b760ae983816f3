name: Report a defect
description: Crocket does something else than its manual says. For a security problem, follow SECURITY.md instead.
body:
  - type: textarea
    id: what
    attributes:
      label: What happened, and what did you expect?
      description: Name the steps that lead to it. If messages were lost, say so first, and keep the data directories.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `crocket --version`.
    validations:
      required: true
  - type: input
    id: client
    attributes:
      label: Client
      description: The library and its version, if a client is involved.
      placeholder: rocketmq-client-java 5.2.0
  - type: textarea
    id: doctor
    attributes:
      label: The output of `crocket doctor`
      render: text
  - type: textarea
    id: log
    attributes:
      label: The server's log
      description: The lines around that time, with the stack trace if the server crashed. Remove what is confidential.
      render: text
