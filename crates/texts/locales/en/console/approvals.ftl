### The texts of crates/console/templates/approvals.

## Several screens

approval-keys-title = Approval keys

## approval_keys.html

approval-keys-require-approval-page = Require the approval page
approval-keys-register-key = Register a key
approval-keys-single-server = On this single server, people approve in the console and need no key. Before it grows into a cluster, two administrators must have one, or better three. Unit heads, auditors and custodians then need theirs too.
approval-keys-intro = You sign destructions, releases of holds, and changes of people and policy on the approval page, with a key of your own. That page is a file, so that no server can falsify it.
approval-keys-how-to-get-key = How to get a key
approval-keys-get-page-step = Ask the person who installed Custos for the file approve.html, and copy it to your own USB drive. The console never offers this file.
approval-keys-make-step = Open it, choose “Make a key”, and save the key file beside it.
approval-keys-register-step = Send the key ID to an administrator, who registers it here. Tell the key code to both administrators yourself.
approval-keys-list = Registered keys, including those of certificates
approval-keys-empty = There are none yet.
approval-keys-person = Person
approval-keys-key-id = Key ID
approval-keys-registered = Registered
approval-keys-revoke = Revoke
approval-keys-register = Register
approval-keys-holder = User name of its holder
approval-keys-revoke-key = Revoke the key
approval-keys-revoke-warning = This is final. Its holder is signed out, and their grants and unfinished approvals end. If it belongs to one of only two administrators who have keys, register another key first.
approval-keys-propose = Propose
approval-keys-require-hint = A session of the console will then no longer suffice for approvals. This happens by itself when the server grows into a cluster.

## approvals.html

approvals-approve-all-changes = Approve all changes
approvals-applications = Applications to view or copy evidence
approvals-confirm-restore-from-backup = Confirm the restore from a backup
approvals-restore-hint = First enter again what was lost since the backup, above all holds and revocations. Nothing is played or destroyed until an administrator and an auditor have confirmed that.
approvals-confirm-time-of-server = Confirm the time of the server
approvals-clock-hint = The clock has jumped. If this time is right, an administrator and an auditor must confirm it.
approvals-time-of-server = Time of the server
approvals-confirmed-by = Confirmed by
approvals-empty = Nothing waits for approval.
approvals-proposed-by = Proposed by { $person }
approvals-until-now = until now: { $value }
approvals-show-expiry = Show when each item expired
approvals-show-items = Show the items
approvals-approved-by = Approved by
approvals-destroyed-after = Will be destroyed after
approvals-grace-period = Grace period
approvals-waits-for-administrator = Waits for another administrator.
approvals-waits-for-releaser = Waits for another person who may release it.
approvals-needs-head-and-auditor = Needs the approval of a unit head and of an auditor.
approvals-check-code = Check code
approvals-reject = Reject
approvals-numbers = Numbers
approvals-approve-all-hint = Approve only what you have read and checked. The changes take effect in this order. If one fails, it and the rest keep waiting.
approvals-reject-change = Reject the change
approvals-withdraw-change = Withdraw the change
approvals-withdraw-release = Withdraw the request, and keep the hold
approvals-keep-hold = Keep the hold
approvals-what-you-have-checked = What you have checked

## sign_outside.html

sign-outside-title = Sign on the approval page
sign-outside-copy-step = 1. Copy this request
sign-outside-sign-step = 2. Open the file approve.html that you keep with your key file. Paste the request there, read it, and sign it.
sign-outside-paste-step = 3. Paste the signature
sign-outside-never-asks = The console never asks for your key file or its passphrase.
sign-outside-no-key = I have no key yet
sign-outside-send-signature = Send the signature
