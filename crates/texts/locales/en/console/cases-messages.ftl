### The texts that the code writes for the screens in crates/console/templates/cases.

## case.rs

case-ends-stated = The first and the last segment are stated
case-end-unknown = The end is unknown
case-start-unknown = The start is unknown
case-ends-unknown = The ends are unknown

## case_forms.rs

case-cannot-empty = This can be changed, but not emptied.
case-now-opened = The case is opened.
case-now-at-stage = The case is now at the stage { $stage }.
case-now-closed = The case is closed. Its custodian archives it.
case-now-archived = The case is archived.

## mod.rs

cases-no-match = No case that you may read matches.
cases-progress = Progress
