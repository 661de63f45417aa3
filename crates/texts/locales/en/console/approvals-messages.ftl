### The texts that the code writes for the screens in crates/console/templates/approvals.

## approval_keys.rs

approval-keys-upgrading = The approval page works once all servers are upgraded.
approval-keys-incomplete-id = Paste the whole key ID from the approval page. It starts with sha256:, and is not the key code.
approval-keys-unknown-user = Nobody has this user name. Look it up under People.

## mod.rs

approvals-item-count = { $count } items in all
approvals-confirm-person = Confirm a person whom one administrator has admitted
approvals-confirm-person-advice = Check the role and the clearance. Have the person try to sign in, and tell you the check code that appears. If there is no such person, or no code appears, reject this and inform the auditor: somebody else may have used the account. A rejection ends the account, its links and its approvals.
approvals-wrong-check-code = This is not the check code. Ask the person again. If it still differs, somebody else has used the link: reject this.
