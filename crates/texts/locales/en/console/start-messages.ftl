### The texts that the code writes for the screens in crates/console/templates/start.

## Each work list, and what its time means. The command line prints the English ones.

work-list-undescribed = Evidence in a case without time, place or officers
work-list-undescribed-time = Sealed
work-list-doubtful-matches = Doubtful matches with dispatch lists
work-list-doubtful-matches-time = Sealed
work-list-important = Marked as important: decide on a hold
work-list-important-time = Sealed
work-list-held-without-copy = Held evidence without a good copy
work-list-held-without-copy-time = Sealed
work-list-media-to-check = Media to check or replace
work-list-media-to-check-time = Due
work-list-evidence-to-declassify = Evidence whose lower classification waits for approval
work-list-evidence-to-declassify-time = Requested
work-list-cases-to-declassify = Cases whose lower classification waits for approval
work-list-cases-to-declassify-time = Requested
work-list-redactions = Redacted copies to make, release or deliver
work-list-redactions-time = Answer due
work-list-redactions-to-check = Older redactions whose masks can be misplaced
work-list-redactions-to-check-time = Released
work-list-officer-conflicts = Files that name another officer than the camera's holder
work-list-officer-conflicts-time = Sealed
work-list-attributions-to-approve = Attributions that wait for a second person
work-list-attributions-to-approve-time = Requested
work-list-findings-open = Findings that await correction
work-list-findings-open-time = Due
work-list-grants-pending = Applications without a decision
work-list-grants-pending-time = Due
work-list-archive-due = Cases to archive
work-list-archive-due-time = Due
work-list-unassigned = Evidence without a case
work-list-unassigned-time = Sealed
work-list-holds-to-review = Holds to review
work-list-holds-to-review-time = Due
work-list-dispositions-pending = Pending dispositions
work-list-dispositions-pending-time = Proposed
work-list-recorders-silent = Recorders without recent uploads
work-list-recorders-silent-time = Registered
work-list-retention-expired = Evidence whose retention has expired
work-list-retention-expired-time = Expired

## Anchors of headings in the guides. A language without guides can keep the English ones.

help-anchor-home-and-tasks = home-and-tasks
help-anchor-search = search
help-anchor-watch = watch
help-anchor-signing-in = signing-in
help-anchor-trust-certificate = trust-the-certificate
help-anchor-invite-person = invite-a-person
help-anchor-passkey-or-password = passkey-or-password
help-anchor-upload = upload
help-anchor-cases = cases
help-anchor-holds = holds
help-anchor-hand-case-to-court = hand-a-case-to-a-court
help-anchor-from-expiry-to-certificate = from-expiry-to-the-certificate
help-anchor-redacting = redacting
help-anchor-approvals = approvals
help-anchor-random-checks = random-checks
help-anchor-reviews = reviews
help-anchor-findings = findings
help-anchor-statistics = statistics
help-anchor-search-custody-log = search-the-custody-log
help-anchor-first-steps = first-steps
help-anchor-people-and-units = people-and-units
help-anchor-recorders-and-stations = recorders-and-stations
help-anchor-import-table = import-a-table
help-anchor-change-policy = change-the-policy
help-anchor-system-status = system-status
help-anchor-if-you-have-received-link-instead = if-you-have-received-a-link-instead

## home.rs

home-applications-to-decide = Applications to decide
home-requests-to-approve = Requests to approve
home-my-evidence-without-case = My evidence without a case
home-evidence-without-case = Evidence without a case
home-findings-to-answer = Findings to answer
home-doubtful-matches = Doubtful matches
home-files-name-another-officer = Files that name another officer
home-attributions-to-approve = Attributions to approve
home-marked-as-important = Marked as important
home-recordings-to-review = Recordings to review
home-open-findings = Open findings
home-cases-to-archive = Cases to archive
home-holds-to-review = Holds to review within 30 days
home-expiring = Evidence that has expired, or will within 30 days
home-dispositions-under-way = Dispositions under way
home-faults-of-system = Faults of the system
home-stations-need-attention = Stations that need attention
home-recorders-without-recent-uploads = Recorders without recent uploads
home-media-to-check-or-replace = Media to check or replace
home-my-recordings-of-today = My recordings of today
home-my-open-cases = My open cases
home-my-approved-applications = My approved applications
home-my-suspended-or-void-grants = My suspended or void grants
home-waits-for-you = Waits for you
home-due = Due
home-equipment = Equipment
home-yours = Yours

## precautions.rs

precaution-backups-unknown = This server cannot tell where the backups are.
precaution-backups-same-drive = No: they are on the same drive. If it fails, all evidence becomes unreadable.
precaution-backups-in-memory = No: they are only in memory, and a restart deletes them.
precaution-backups-elsewhere = The server sees them in another place. It cannot tell whether virtual disks share a drive.
precaution-keys-question = Has the folder of keys been taken to a safe place?
precaution-keys-unknown = The server cannot see this. Without that folder, the loss of the system drive makes all evidence unreadable.
precaution-backups-question = Are the backups on another drive than the records?
precaution-backup-failed = No: the last backup has failed.
precaution-alarms-no-recipient = No: this server has no recipient for alarms. Without other monitoring, a failed disk shows only under System status.
precaution-alarms-unreachable = No: a recipient cannot be reached.
precaution-alarms-set-up = Alarms are set up. Ask their recipient for the test alarm.
precaution-do-alarms-arrive = Do alarms arrive?

## tasks.rs

tasks-cases-with-incomplete-file = Cases with an incomplete file
tasks-opened = Opened
