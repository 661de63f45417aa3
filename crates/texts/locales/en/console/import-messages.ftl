### The texts that the code writes for the screens in crates/console/templates/import.

## Headings of an empty table. crates/exchange/src/import/spellings.rs must know each of them.

import-column-units-id = id
import-column-persons-id = id
import-column-cases-id = id
import-column-case = case
import-column-id = id
import-column-units-title = title
import-column-persons-title = title
import-column-title = title
import-column-parent = parent
import-column-unit = unit
import-column-active = active
import-column-role = role
import-column-certificate-no = certificate_no
import-column-officer = officer
import-column-clearance = clearance
import-column-classification = classification
import-column-model = model
import-column-signing-key = signing_key
import-column-issued-to = issued_to
import-column-case-type = case_type
import-column-location = location
import-column-officers = officers
import-column-parties = parties
import-column-custodian = custodian
import-column-from = from
import-column-until = until
import-column-date = date
import-column-stage = stage
import-column-reference = reference

## dispatch.rs

import-items-in-period = items in this period: { $count }

## mod.rs

import-too-large = A file can have at most 4 MiB and 20,000 lines. Divide it.
import-fault-in-column = { $column }: { $reason }

## records.rs

import-inactive = Inactive
import-change-lost-zeros = { $column }: { $old } → { $new } (a spreadsheet may have dropped the zeros)
import-unknown-unit = No active unit has this name, or several have it. Add the unit first, or write its ID.
import-unknown-person = No suitable person has this name, or several have it. Write the user name.
import-imported-from-table = Imported from a table
import-earlier-change-waits = Left out, because an earlier change of it is not decided yet.
import-change = { $column }: { $old } → { $new }

## words.rs

import-units = Units
import-people = People
import-recorders = Recorders
import-stations = Stations
import-dispatch-list = Dispatch list
import-units-advice = The ID has no spaces, and never changes. Name the unit above each one: a unit without it becomes an agency of its own.
import-persons-advice = The ID is the user name. Roles are officer, auxiliary, custodian, unit-head, reviewer, auditor and administrator. Officers need a certificate number. Afterwards, invite those who will sign in.
import-stations-advice = Afterwards, create a code for each station under Stations.
import-cases-advice = Name the officers by their certificate numbers, with semicolons between them.
import-dispatch-advice = What the officer records in this period is assigned to the case. Write times as 2026-03-01 08:30, in the agency's zone.
import-error = Error
import-rejected = Rejected
import-warning = Warning
import-changed = Changed
import-new = New
import-waits-for-approval = Waits for approval
import-unchanged = Unchanged
import-recorders-advice = The ID is the serial number. Name the holder by full name or user name, or leave it empty for a recorder in store.
