### The texts of crates/console/templates/directory.

## Several screens

directory-add = Add
directory-role = Role

## directory.html

directory-changes-wait = Changes wait for a second administrator, and take effect only then: { $changes }
directory-active = Active
directory-inactive = Inactive
directory-name-of-agency = Name of the agency
directory-time-zone = Time zone
directory-time-zone-hint = Days and months start in this zone, and it applies to the clocks of cameras. It has no daylight saving time.
directory-name = Name
directory-parent-unit = Part of (cannot be changed later)
directory-edit-unit = Edit the unit
directory-inactive-unit-hint = An inactive unit keeps its records, and gets no new ones.
directory-unit-hint = Choose where the person works. To open cases there, it or a level above it needs a custodian.
directory-certificate-number = Law-enforcement certificate number (required for officers)
directory-clearance = May read up to
directory-user-name-hint = For signing in, without spaces. It never changes.
directory-edit-person = Edit the person
directory-edit-person-hint = After a change of the role or the state, the person needs a new link to sign in.
directory-create-new-link = Create a new link
directory-new-link-hint = It replaces an earlier link. With it, the person also replaces a lost password, phone or passkey.
directory-withdraw-invitation = Withdraw the invitation
directory-uninvite-hint = The link stops working at once.
directory-block-sign-in = Block the sign-in
directory-block = Block
directory-block-hint = The password, the passkeys and all sessions end at once. To let the person in again takes a new link and two administrators.
directory-block-warning = If you block the only other administrator, nobody can approve changes, and only the recovery key can mend that.
directory-invitation-is-ready = The invitation is ready
directory-invitation-hint = It works once, within seven days, and is shown only now.
directory-station-name-hint = Without spaces, such as dock-1
directory-edit-station = Edit the station
directory-inactive-station-hint = An inactive station loses its key, and must join again.
directory-create-new-code = Create a new code
directory-create-code = Create code
directory-new-code-hint = Use this if the code was lost or has expired, or if the computer was replaced.
directory-connect-station = Connect the station
directory-command = Command
directory-join-hint = It works once, within seven days, and is shown only now. The station makes its own key.

## people.html

people-title = People
people-found = { $count } found
people-search = Name, user name or number

## recorders.html

recorders-title = Recorders
recorders-found = { $count } found
recorders-add-recorder = Add a recorder
recorders-search = Serial number or model
recorders-issued-to = Issued to
recorders-serial-number = Serial number
recorders-serial-hint = As in the names of its files, with all zeros. It never changes.
recorders-model = Model
recorders-issued-to-optional = Issued to (optional)
recorders-hand-over-recorder = Hand over the recorder
recorders-hand-over = Hand over
recorders-new-holder = To
recorders-hand-over-hint = What it records from now on belongs to this person. Earlier recordings stay with whoever had it then.
recorders-take-back-recorder = Take back the recorder
recorders-take-back = Take back
recorders-take-back-hint = Until it is handed over again, its new recordings belong to nobody.
recorders-edit-recorder = Edit the recorder
recorders-inactive-hint = Make a lost or broken recorder inactive. Its recordings are kept.

## units.html

units-title = Units
units-agency = Agency
