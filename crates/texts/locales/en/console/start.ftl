### The texts of crates/console/templates/start.

## Several screens

home-title = Home

## first_steps.html

first-steps-done = Done
first-steps-title = First steps
first-steps-intro = Take them in this order. You can come back later.
first-steps-name-agency = Name the agency
first-steps-done-in-this-browser = Done in this browser
first-steps-untrusted = This browser does not trust the server yet.
first-steps-trust-hint = Each computer and phone needs this once. Until then its browser warns, offers no passkeys, and cannot verify videos.
first-steps-certificate-and-instructions = Certificate and instructions
first-steps-invite-second-administrator = Invite the second administrator
first-steps-administrator-urgent = Do this before anybody uploads evidence. People whom you admit earlier are suspended when the second administrator joins, until that administrator has confirmed each of them under Approvals.
first-steps-administrator-hint = As soon as there are two, each new person, unit and station needs both: one proposes, and the other approves. Invite a third one too, because it takes two to replace the lost password of an administrator.
first-steps-invite-administrator = Invite an administrator
first-steps-add-units-and-people = Add units and people
first-steps-staff-hint = Start with a custodian, who can upload and play the first video. Administrators cannot watch evidence, because they decide who has access. A small office needs no units.
first-steps-all-people = All people
first-steps-station-hint = A station is the computer at which cameras are docked. It uploads their recordings by itself. Without one, people upload in the browser.
first-steps-fill-missing-roles = Fill the missing roles
first-steps-roles-hint = Each person has one role, so that a share with an outsider, a package and a destruction each need a second person.
first-steps-roles-caution = But people who may watch a recording can save it, or pass on its link for other programs, without an approval. The custody log shows who made the link. The policy can turn these links off; on a new server, they are off for classified evidence and for grants to view.
first-steps-check-on-server = Check on the server
first-steps-precautions-hint = Ask the person who has installed the server, and tick what is done. Only this browser remembers the ticks.
first-steps-speech-installed = Speech recognition is installed.
first-steps-speech-missing = Speech recognition, which is optional, is not running. Recordings play, but wait for their transcripts.

## help.html

help-guides = Guides

## home.html

home-manage-people = Manage people
home-manage-recorders = Manage recorders
home-find-evidence = Find evidence
home-waiting-copies = Redacted copies that wait for you
home-cannot-be-counted-now = Cannot be counted now

## tasks.html

tasks-title = Tasks
tasks-expiring = Some evidence has expired, or expires within 30 days.
tasks-person = Person
tasks-recordings-with-findings = Recordings with findings
tasks-show-all = Show all
tasks-empty = There are no tasks.
