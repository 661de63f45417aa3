### The texts of crates/console/templates/cases.

## Several screens

case-close-case = Close the case
case-archive = Archive
case-type = Type
case-custodian = Custodian
case-title = Title

## case.html

case-major-decision = Major decision
case-edit = Edit
case-mark-as-major = Mark as major
case-legal-review = Legal review
case-open-finding = Open a finding
case-add-files = Add files
case-current-stage = Current stage: { $stage }
case-waits-for-archive = The case waits for its custodian to archive it.
case-archived-hint = Only a unit head can reopen an archived case.
case-go-back = Go back
case-advance-to = Advance to { $stage }
case-reopen = Reopen
case-stages = Stages
case-video-and-audio = Video and audio
case-missing = Missing
case-current = Current
case-recordings = Recordings
case-no-recording-id = No recording ID
case-recording-files = Files: { $count }
case-recording-unconfirmed = Damaged or of an unknown format: { $count }
case-recording-outside = Segments outside this case: { $count }
case-about-this-case = About this case
case-parties = Parties
case-opened = Opened
case-archive-by = Archive by
case-add-unassigned = Add evidence that has no case yet
case-no-evidence = This case has no evidence that you may read.
case-unlisted = Items above your clearance, which the stages count but this list and your packages leave out: { $count }
case-unlisted-hint = The stages also count any items above your clearance. This list leaves them out.
case-mark-decision-as-major = Mark the decision as major
case-mark = Mark
case-major-hint = The case can then leave the stage of its decision only after a legal review. This cannot be undone.
case-record-legal-review = Record the legal review
case-opinion = The decision is
case-grounds = Grounds
case-finding-title = Open a finding on this file
case-finding-submit = Open
case-what-is-wrong = What is wrong?
case-responsible-optional = Responsible (optional)

## case_dialogs.html

case-still-lacks = The file still lacks:
case-edit-case = Edit the case
case-reason-for-change = Reason for the change
case-advance-case = Advance the case
case-needs-second-officer = The case needs a second officer first.
case-add-officer = Add an officer
case-return-to-earlier-stage = Return to an earlier stage
case-close-hint = Files can be added until the case is archived. Only a unit head can reopen it.
case-archive-case = Archive the case
case-archive-hint = No evidence can then be added or removed.
case-why-incomplete = Why is it archived although it is incomplete?
case-reopen-case = Reopen the case
case-classify-case = Classify the case

## case_parts.html

case-picker-hint = A part of its number, title or party is enough.
case-move-reason-hint = Needed only for evidence that is in a case already.
case-classify-hint = A higher classification applies at once, and suspends the grants for copies and outside people; you see them before you confirm. A lower one needs a second person, who must be a unit head.
case-asks-to-lower = { $person } asks to lower the classification to: { $level }
case-approve-lower-classification = Approve the lower classification
case-waits-for-unit-head = Waits for a unit head
case-party-optional = Party (optional)
case-role-in-case = Role in the case

## cases.html

cases-import-table = Import a table
cases-open-case = Open a case
cases-search = Number, title or party
cases-my-cases = My cases
cases-open-submit = Open
cases-fixed-fields = Number, type and unit cannot be changed later.
cases-case-number = Case number
cases-officers-hint = The case needs two before it can advance.
