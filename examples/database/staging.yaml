name: database-example
reach: { ssh: { user: root } }   # or a user with passwordless sudo
machines:
  - { name: db-1, address: db-1.example.com, roles: [db], tags: { drills: allowed } }
  - { name: db-2, address: db-2.example.com, roles: [db], tags: { drills: allowed } }
  - { name: db-3, address: db-3.example.com, roles: [db], tags: { drills: allowed } }
optIn: { tags: { drills: allowed } }
limits: { instances: 1 }
roleLookups:                     # Patroni answers with 200 only on the primary
  primary: { among: { role: db }, url: "http://{address}:8008/primary" }
postgres:                        # the address that your applications use, such as HAProxy's
  bank:
    url: postgres://bank@db.example.com:5432/bank
    password: ${env:BANK_PASSWORD}
    tls: {}                      # or { ca: ca.pem } for your own CA, or false for a server without TLS
