### The texts that the code writes for the screens in crates/console/templates/log.

## csv.rs

log-csv-file = custody-log.csv
log-csv-time = Time ({ $zone })
log-role = Role
log-doubtful-time = Doubtful time
log-account = Account
log-evidence-id = Evidence ID
log-yes = Yes

## entry.rs

entry-link-of = With a link of { $name }
entry-wrong-code-entered = Wrong code entered
entry-unknown = Unknown
entry-person-not-confirmed = the person was not confirmed
entry-invitation-ended = the invitation has ended
entry-server-added = a server was added
entry-expired = expired
entry-case = case { $value }
entry-previous-case = previously case { $value }
entry-recipient = for { $value }
entry-source = from { $value }
entry-major-decision = major decision
entry-medium = medium { $value }

## mod.rs

log-item-count = Items: { $count }
log-key-or-account = Key or account
log-held-by = held by { $holder }
log-inactive = inactive
log-in-store = in store
log-several-people = Several people match. Choose one from the list.
log-unknown-evidence = No evidence has these words. For a destroyed item, enter the ID from its certificate.
log-day-too-early = Choose a day from 1970 on.
log-days-reversed = The last day is before the first. Choose a later one.
log-item-or-case = Name either an item or a case.

## Purposes that Custos writes itself. crates/ledger/src/access/reserved.rs keeps people from typing them.

entry-purpose-read-back = read back after the upload
entry-purpose-clip-index = read the index for a clip
entry-purpose-reinspection = read the properties again
