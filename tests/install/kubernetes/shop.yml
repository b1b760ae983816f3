# {{ .Values.machines }} is no template here. parts/secure.py indents this file, and gives it a BOM and CRLF.
topics:
  orders: {queues: 2, ordered: true}
groups:
  billing: {retries: 5}
users:
  shop:
    secret-env: SHOP_SECRET
    produce: [orders]
