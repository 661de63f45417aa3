### Why a request has failed, and what a person can do about it.

## Each code and kind of error. The first sentence says what has happened, and the rest what to do.

advice-field-required = A required field is empty. Fill it in.
advice-field-too-long = The text is too long. Shorten it.
advice-too-many-items = These are too many at once. Take fewer.
advice-out-of-range = A number or time is outside its limits. Correct it.
advice-request-id-reused = The first attempt has arrived after all. Reload the page to see its result.
advice-outside-scope = This belongs to another unit. Ask somebody of that unit.
advice-clearance-too-low = This is classified above your clearance. Ask the head of your unit.
advice-actor-not-registered = The account is not active. Ask an administrator.
advice-not-owner = This belongs to another person. Ask that person to do it.
advice-legal-hold-active = The evidence is on hold. A unit head must release the hold first.
advice-retention-active = The retention period is not over. Wait until it ends.
advice-grace-period-active = The destruction can still be cancelled. Wait until that period ends.
advice-destruction-pending = The evidence is being destroyed. Leave it out.
advice-evidence-destroyed = The evidence was destroyed. A custodian can print the certificate.
advice-case-archived = The case is archived. A unit head can reopen it.
advice-case-incomplete = The case file is incomplete. Supply what the page of the case lists.
advice-policy-not-allowed = The records rules do not allow this value. Choose another.
advice-stage-not-allowed = The case cannot have this stage now. Choose another.
advice-certification-required = A certified officer or a certificate number is missing. Check who is named; a case needs two.
advice-invalid-state = The rules do not allow this now. Reload the page to see the current state.
advice-upload-taken-over = Another window is uploading this file. Let it finish there.
advice-upload-aborted = The upload was cancelled. Choose the file again.
advice-invalid-reference = What you have chosen cannot be used here. Choose another.
advice-record-inactive = What you have chosen is inactive. Choose another.
advice-already-exists = This exists already. Use it, or choose another name.
advice-no-change = Nothing would change. Change a value, or cancel.
advice-immutable-field = This value cannot be changed any more. Keep it as it was.
advice-limit-exceeded = A limit is reached. Finish what is open, or ask an administrator.
advice-self-approval = Another person must do this. Ask a colleague who has the permission.
advice-approver-role-not-distinct = Somebody of this role has already approved. Ask a person with another role.
advice-restore-unconfirmed = A restore is not confirmed. An administrator and an auditor must do that under Approvals.
advice-grant-required = This needs a grant. Apply for one on the page of the evidence.
advice-grant-inactive = The grant is suspended or no longer valid. Grants shows why.
advice-grant-expired = The grant is no longer valid. Apply for a new one.
advice-grant-scope-exceeded = The grant does not cover this. Apply for one that does.
advice-copy-required = There is no verified copy. Ask a custodian to register one first.
advice-hash-mismatch = The file differs from the evidence. Check that it is the right one.
advice-resource-in-use = This is still in use. End that use first.
advice-disk-conflict = The servers or disks cannot do this now. Tell an administrator.
advice-index-rebuilding = The search index is being rebuilt. Try again in a few minutes.
advice-token-invalid = The link or session has ended. Open the page again.
advice-code-required = The code is missing or wrong. Ask the sender for it.
advice-key-not-registered = The key is not registered, or was revoked. Ask an administrator.
advice-signature-required = This needs a signature. Sign it with your approval key.
advice-signature-invalid = The signature is wrong or has expired. Start again.
advice-invalid = A value is not valid. Correct it.
advice-permission-denied = You do not have the permission. If you need it, ask an administrator.
advice-aborted = Somebody has changed this meanwhile. Reload the page.
advice-not-found = This does not exist. Check the number, name or address.
advice-integrity = The stored data cannot be verified. Tell an administrator at once.
advice-unavailable = Custos is not available now. Try again.
advice-internal = Custos has an internal error. Give an administrator the technical details.

## Rejections of one field.

rejection-id-invalid = Use only letters, digits and - _ . in this name, without spaces.
rejection-id-taken = This name, or one that looks the same, is in use. Choose another.
rejection-certificate-required = An officer needs the number of a law-enforcement certificate. Without one, choose the role Auxiliary.
rejection-certificate-taken = Another person has this certificate number. Check it.
rejection-certificate-invalid = Type the certificate number without spaces. For an auxiliary, leave it empty.
rejection-own-record = Another administrator must change your own record.
rejection-unit-inactive = This unit is inactive. Choose another.
rejection-parent-unit = No unit can be added below this one. Choose a higher, active unit.
rejection-changed-meanwhile = Somebody has changed this meanwhile. Reload the page and make the change again.
rejection-case-archived = The case is archived. A unit head can reopen it.
rejection-stage = The case cannot have this stage. Choose another.
rejection-other-unit = This belongs to another unit. Ask somebody of that unit.
rejection-not-a-document = Video and audio cannot be a written record. Choose None there.
rejection-quota-used-up = Your unit has used up today's quota for uploads. Continue tomorrow, or ask an administrator.
rejection-upload-taken-over = Another window is uploading this file. Let it finish there.
rejection-file-name = The name of the file is too long or has a character that is not allowed. Rename the file.
rejection-password = The user name, password or code is wrong. Each code works once, so wait for the next one. If you have just enrolled, an administrator may still have to approve you.
rejection-passkey = This passkey is not accepted. Choose another, or ask an administrator for a new invitation.
rejection-attempts-blocked = There were too many wrong attempts. Use a passkey, or try again after
rejection-enrolment-pending = A second administrator has not confirmed your account yet. Tell that administrator your check code:
rejection-new-code = This code is wrong. Type the one that the app shows now, and check the clocks of phone and server.
rejection-new-passkey = This passkey cannot be used. It must ask for a PIN, a fingerprint or your face.
rejection-too-many-passkeys = You have 16 passkeys. Remove one first.
rejection-last-credential = This is your last way to sign in. Add another first.
rejection-challenge-expired = That took too long. Try again.
rejection-invitation-ended = This invitation has ended. Ask an administrator for a new one.
rejection-approval-keys-missing = Two administrators must have an approval key first. Otherwise nobody could approve changes any more.
rejection-change-decided = This change is already decided, or a key of its proposer was revoked. Reload the page; if it is still there, reject it.
rejection-key-taken = This key is already registered, or was revoked. Each person needs a new key of their own.
rejection-purpose = State the purpose in one line of your own words. Those of the automatic checks are reserved.
rejection-period = Type a period such as 2026-03, 2026-Q1, 2026 or 2026-03-01..2026-03-15.
rejection-period-empty = There are no recordings in this period. Choose another.
rejection-sample-exists = You have already drawn a sample for this unit and period. Review that one.
rejection-period-too-full = The period has too many records. Choose a shorter one.
rejection-responsible = This person cannot answer for the finding. Choose an active officer who may read it.
rejection-finding-closed = The finding is closed. Reload the page.
rejection-position = Type a position such as 1:05.
rejection-position-after-end = The position is after the end of the recording. Correct it.
rejection-time-in-past = Choose a time in the future.
rejection-player-link = The policy allows no link for other programs here, for example for classified evidence or under a grant to view. Watch in the console, or apply for a copy.
rejection-case-taken = A case with this number, or one that looks the same, exists. Find it under Cases, or use another number.
rejection-case-invalid = Type the case number without spaces or unusual signs.
rejection-two-officers = The case needs two officers. Choose Edit and add them.
rejection-custodian = Choose a custodian of the case's unit, or of a unit above it. If there is none, choose the custodian's unit for the case, or ask an administrator.
rejection-legal-review = The decision needs a favourable legal review first. Ask a reviewer.
rejection-reason-required = Give a reason. It is needed also to move evidence that is in a case already.
rejection-own-attribution = You have requested this attribution, or it concerns you. Another custodian or unit head must approve it.
rejection-attribution-requested = An attribution to another person is requested. Reload the page of the evidence, and reject that request first.
rejection-attribution-unchanged = This would change nothing. Reload the page to see the current attribution.
rejection-person = Choose a person of your agency from the list.
rejection-field-required = A required field is empty. Fill it in.

## Rejections of redactions.

rejection-wrong-part = This is not a part of the recording. Type positions such as 1:05 within its length, the end after the start.
rejection-redaction-step = The redaction is at another step now. Reload the page.
rejection-too-many-masks = There are too many masks or key frames. Undo the last change, or redact a shorter part.
rejection-copy-unwatched = You have not watched this copy. Play it through first.
rejection-copy-not-submitted = This application needs a submitted redacted copy. Reload the page, and continue with its redaction.
rejection-application-unfit = This application is decided, has a redaction already, or is not for this item alone. Reload the page, or choose another.
rejection-mask-reason = The policy does not allow the reason of a mask. Reload the page, and change the marked ones.
rejection-not-redactable = Only recordings and photos can be redacted. Choose another item.
rejection-picture-label = The name in the picture must be one line of at most 40 characters. Correct it.
rejection-mask-invalid = A mask has an invalid time or place. Undo the last change.

## A wrong value of the policy. $reason is the English reason of the ledger.
## Optional: $reason, $min, $max

wrong-setting-minimum = { $label }: { $reason }.
wrong-setting-maximum = { $label }: { $reason }.
wrong-setting-range = { $label }: { $reason }.
wrong-setting-number = { $label }: { $reason }.
wrong-setting-repeated = { $label }: { $reason }.
wrong-setting-stage = { $label }: { $reason }.
wrong-setting-address = { $label }: { $reason }.
wrong-setting-other = { $label }: { $reason }.

## Other failures of a request.

rejection-signed-out = You are not signed in.
rejection-cross-site = Reload the page and try again.
rejection-link-used-up = This link was opened as often as was approved. Ask its sender for a new one.
rejection-link-ended = This link is unknown, has expired or was revoked.
rejection-recording-unwatched = Watch the recording before you give a verdict.
rejection-own-decision = Another person must decide.

## Signatures, and what has become of a signed change.

signing-incomplete = This is not the whole signature for this request. Copy it again from the approval page.
signing-key-not-registered = This key is not registered for you. Sign with your own key file, or ask an administrator to register it.
signing-key-revoked = This key was revoked. Sign with another key file.
signing-other-request = Rejected: what you signed is not what the ledger received or has on record. Cancel and start again. If this repeats, tell an administrator: the server may have been tampered with.
signing-expired = This signature has expired or was used before. Cancel and start again.
signing-saved = The change is saved.
signing-proposed = Proposed as { $ids }. It waits for a second administrator, under Approvals.
signing-approved = Approved and in effect: { $ids }.
signing-rejected = Rejected: { $ids }.

## Faults of an imported file. $reason is the English reason, and $values is empty or file-fault-values.
## Optional: $reason, $values

file-fault-empty-file = { $reason }
file-fault-no-header = { $reason }
file-fault-missing-column = { $reason }
file-fault-repeated-column = { $reason }
file-fault-unknown-columns = { $reason }
file-fault-unnamed-columns = { $reason }
file-fault-next-day = { $reason }
file-fault-open-event = { $reason }
file-fault-no-entry = { $reason }
file-fault-several-sheets = { $reason } under Sheet
file-fault-no-sheet = { $reason }
file-fault-encoding = { $reason }
file-fault-unreadable = { $reason }
file-fault-too-large = { $reason }
file-fault-garbled = { $reason }
file-fault-formula = { $reason }
file-fault-altered = { $reason }
file-fault-repeated-line = { $reason }
file-fault-no-party = { $reason }
file-fault-unknown-value = { $reason }
file-fault-empty = { $reason }
file-fault-control-character = { $reason }
file-fault-cell-count = { $reason }
file-fault-open-quote = { $reason }
file-fault-cycle = { $reason }
file-fault-immutable = { $reason }
file-fault-not-removable = { $reason }
file-fault-officer = { $reason }
file-fault-case = { $reason }
file-fault-stage = { $reason }
file-fault-period = { $reason }
file-fault-too-long = { $reason }
file-fault-no-day = { $reason }
file-fault-time = { $reason }
file-fault-other = { $reason }

## The values that a fault quotes.

file-fault-values = {" "}({ $values })
