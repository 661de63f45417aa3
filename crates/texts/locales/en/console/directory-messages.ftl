### The texts that the code writes for the screens in crates/console/templates/directory.

## mod.rs

directory-name-in-use = This name is in use. Choose another.
directory-deactivated = Inactive

## people.rs

people-waits-for-approval = Waits for approval
people-invited = Invited
people-until = Until
people-can-sign-in = Can sign in
people-no-password-or-passkey = No password or passkey
people-edit = Edit
people-invite = Invite
people-new-link = New link
people-activity = Activity
people-withdraw = Withdraw
people-name = Name
people-clearance = Clearance
people-nobody-matches = Nobody matches.
people-give-link-and-confirm = Give this link to { $person } only. It ends with a check code, which another administrator must hear from the person and confirm under Approvals.
people-give-link = Give this link to { $person } only.

## recorders.rs

recorders-issued = Issued
recorders-in-store = In store
recorders-edit = Edit
recorders-history = History
recorders-recorder = Recorder
recorders-no-recorder-found = No recorder was found.
recorders-registered-already = This recorder is registered already. Find it in the list.

## roles.rs

role-officer-purpose = Uploads and watches own recordings, and handles cases.
role-auxiliary-purpose = Assists officers and uploads, but signs nothing.
role-custodian-purpose = Uploads, watches, files and archives the evidence of the unit.
role-unit-head-purpose = Watches the evidence of the unit, and approves access and destruction.
role-reviewer-purpose = Checks samples of recordings, and gives legal reviews.
role-auditor-purpose = Watches and checks the evidence of the whole agency, and approves destruction.
role-administrator-purpose = Manages people, units and stations, and cannot watch evidence.
role-integration-purpose = Another system, which reads records but no content.
role-administrator-lacking = Without a second one, the setup does not end, and nobody checks your changes.
role-custodian-lacking = No case can be opened or archived, and nobody can propose to destroy expired evidence.
role-unit-head-lacking = Nobody can approve a copy, a share or a package for a court, and nothing can be destroyed.
role-officer-lacking = A case needs two officers, and a recording names those who made it.
role-auditor-lacking = Nothing can be destroyed, and nobody can confirm a restore or a corrected clock with you.
role-reviewer-lacking = Only an auditor can give the legal review that a major decision needs.
role-nobody = Nobody
role-only-one = Only one
role-not-in-every-unit = Not in every unit
role-invited = Invited
role-invite = Invite
role-lacking-heading = Role, and what is impossible without it
role-every-role-filled = Every role is filled.

## units.rs

units-zone-beijing = { $zone } (Beijing)
units-edit = Edit
units-with-id = ID { $id }
units-part-of = Part of
units-people = People
