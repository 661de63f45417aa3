### The texts of crates/console/templates/filing.

## Several screens

filing-withdrawn = Withdrawn

## attribution_parts.html

attribution-waits-for-second-person = Waits for a second person
attribution-approve-attribution = Approve the attribution
attribution-withdraw-request = Withdraw the request
attribution-reject-request = Reject the request
attribution-conflict-hint = Correct the number in the camera, or issue the camera to the person who wears it.
attribution-decide-who-recorded-it = Decide who recorded it
attribution-hint = It takes effect when two custodians or unit heads have chosen the same person. The evidence is then that person's own. If the file names only other officers, it is no longer theirs.
attribution-recorded-by = Recorded by

## filing.html

filing-marked-as-important = Marked as important
filing-important-hint = The camera has marked this recording. A custodian decides whether it needs a hold.
filing-hold-it = Hold it
filing-no-hold-needed = No hold needed
filing-which-case-is-it = Which case is it?
filing-choose = Choose
filing-another-case = Another case
filing-leave = Leave it as it is

## stations.html

stations-title = Stations
stations-outdated = These figures are outdated: the gateway does not respond, or your session has ended.
stations-problems = Problems at { $station } ({ $count })
stations-rules-from-dispatch-lists = Rules from dispatch lists
stations-no-rules = A dispatch list assigns recordings to their cases. A custodian imports it as a table.
stations-from = From
stations-until = Until
stations-signed-by = Signed by
stations-earlier-rules = Earlier rules
