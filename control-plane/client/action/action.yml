# A GitHub Action for the end of a deployment: purges what changed, waits until no node can serve anything older, then prefetches.
# It runs from this repository as it is: the script needs no installation, unless an input is a table.

name: Purge and warm Meridian
description: Purges changed URLs or tags, waits until the purge is complete in every region, then loads URLs into the caches

inputs:
  api:
    description: The control API's address, for example https://cdn-control.example.com
    required: true
  token:
    description: A token with the scope purge. Keep it in a secret. Needed unless controlAccess grants that scope to the service token
  access-client-id:
    description: If Cloudflare Access protects the control API, the client id of a service token
  access-client-secret:
    description: That service token's client secret. Keep it in a secret
  urls:
    description: URLs to purge, one per line
  prefixes:
    description: Prefixes to purge (everything at and below a URL), one per line
  tags:
    description: Tags to purge, one per line
  keep-immutable:
    description: true spares files marked immutable, which open tabs still need. Only with prefixes
    default: "false"
  refill:
    description: How many of the most requested purged URLs are fetched again, in the regions that had requests for them. At most 1000
  reason:
    description: Why, for the purge's receipt
    default: ${{ github.repository }}@${{ github.sha }}
  wait:
    description: The state to wait for. accepted, applied or complete
    default: complete
  timeout-seconds:
    description: How long to wait for it, at most 60. By default 60, and longer while the purge waits for edgeLeaseSeconds
  prefetch:
    description: URLs to load into every region's cache after the purge, one per line
  prefetch-folder:
    description: A build's folder, whose hashed scripts and styles are loaded as well. Needs one line in prefixes, the folder's public URL
  sitemap:
    description: A sitemap whose URLs are loaded as well

outputs:
  receipt:
    description: The purge's id, for `meridian purge verify`
  state:
    description: The purge's state
  warm:
    description: How many responses are in regions' caches after the refill and the prefetch

runs:
  # The runner's own Node, whatever the workflow installs. So the script must use nothing newer.
  using: node24
  main: deploy.node.ts
