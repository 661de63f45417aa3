### The texts of crates/console/templates/grants.

## Several screens

grant-number = Grant
grant-covers = Covers
grant-until-time = Until { $time }
grant-code = Code
share-title = Shared record

## grant.html

grant-title = Grant { $ids }
grant-recipient-package = 1. The package for the recipient
grant-court-package = 1. The package for a court
grant-recipient-package-hint = One ZIP file with the redacted copy, the list of what is withheld, the proof of its origin and the verifier.
grant-court-package-hint = One ZIP file with the evidence, its custody log, a cover sheet, the verifier and instructions.
grant-combine = You applied for more evidence at the same time. Put it into one package.
grant-download-package = Download package
grant-item-count = Items: { $count }
grant-key-file = 2. The key file
grant-key-file-hint = The court needs it to verify packages. Send it by another way, such as an official letter. One key file serves for all packages.
grant-download-key-file = Download key file
grant-fingerprint = Its fingerprint (SHA-256)
grant-waits-for-copy = After the approval, the applicant downloads the files or a package here.
grant-save-choice = Save the choice
grant-no-evidence = It covers no evidence that you may read.
grant-size = Size
grant-not-in-package = Not in the package

## grant_parts.html

grant-download-file = Download file
grant-covered-case = Case { $case }
grant-clip = Clip { $interval }
grant-longer-than-marked = Longer than the marked { $interval }
grant-classification = Classification: { $level }
grant-only-redacted = Only as a redacted copy { $part }
grant-byte-range = bytes { $first }–{ $last }
grant-waits-for-unit-head = Waits for the unit head
grant-void-hint = It needs a new application.
grant-suspended-hint = Waits for the unit head to approve it again
grant-link-hint = Open an evidence item to create its link.
grant-check-and-release = Check and release
grant-go-on-redacting = Go on redacting
grant-redact-first = Redact first
grant-deny = Deny
grant-approve-again = Approve again
grant-package = Package
grant-record-arrival = Record arrival
grant-revoke = Revoke
grant-apply-to-export = Apply to export
grant-apply-title = Apply to view or export
grant-apply = Apply
grant-apply-hint = The head of the unit decides about the application. When a copy is approved, you download it under Grants, as a file or as a package for a court.
grant-access = Access
grant-until = Until
grant-approve-application = Approve the application
grant-valid-until = Valid until
grant-uses-hint = Each view or copy of an item counts as one use. So does each entry of the code of a link.
grant-approve-again-hint = Existing links work again. The end and the number of uses stay as they were. Notes for a package must be chosen again, on the page of the grant.
grant-record-arrival-of-application = Record the arrival of the application
grant-arrival-hint = The deadline for the answer runs from this time.
grant-arrived = Arrived
grant-deny-application = Deny the application
grant-revoke-grant = Revoke the grant
grant-revoke-submit = Revoke
grant-revoke-hint = Its links stop working at once.
grant-link-for-recipient = Link for the recipient
grant-send-link-hint = Send the link and the code in different ways, such as by mail and by phone. They are shown only now.

## grants.html

grants-title = Grants
grants-waiting-for-your-decision = Waiting for your decision
grants-suspended = Suspended until you approve them again
grants-approve-all-again = Approve all again
grants-your-grants-and-shares = Your grants and shares
grants-empty = You have none. To apply for a grant, to export, or to share a clip, open the evidence or its case.
grants-your-links = Your links
grants-open-evidence = Open the evidence
grants-blocked-by-wrong-codes = Blocked by wrong codes
grants-without-code = Without a code
grants-opened = Opened
grants-not-opened-yet = Not opened yet
grants-revoke-link = Revoke link
grants-grants-of-others = Grants of others
grants-older-grants = Older grants

## package_parts.html

package-contents-not-upgraded = Until all servers are upgraded, a package has all notes and names other recipients.
package-contents-notes = Notes that go into the package
package-contents-notes-hint = The recipient reads the notes that you tick. Other and later notes stay in the agency. Descriptions, reviews and the reasons in the custody log are part of every package.
package-contents-more-notes = Further notes are not listed, and stay in the agency.
package-contents-incomplete = This package is not the whole case. Withheld items: { $count }
package-contents-incomplete-hint = They exceed your clearance or this grant, or are not assigned to the case yet. The recipient sees this number. For the whole case, assign all its items, and have a person with enough clearance apply again.
package-contents-no-notes = It has no notes. Only the approver can include notes, on this page.
package-contents-included-notes = The approver has included these notes, which the recipient will read:

## share.html

share-redacted = This is a redacted copy.
share-redacted-hint = What the list names is masked or muted. A second person has checked the copy, and the agency keeps the original unchanged.
share-starts-at = Starts at
share-shared-part = Shared part
share-part-of-original = { $interval } of the original
share-opening-recorded = The agency has recorded that this link was opened.

## share_code.html

share-code-title = A record was shared with you
share-code-title-with-agency = { $agency } has shared a record with you
share-code-enter = Enter the code that you have received separately from this link.
share-code-hint = Each entry of the code is recorded with your network address, and counts as one use. It lasts for 12 hours, or until you close the browser.
share-code-wrong = This code is wrong. After ten wrong codes, the link stops working.
