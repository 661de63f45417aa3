### The texts of crates/console/templates/log.

## log.html

log-newest-first = Newest first
log-download-as-table-csv = Download as a table (CSV)
log-evidence = Evidence (file name or ID)
log-changes-of-case = Changes of a case
log-action = Action
log-first-day = First day
log-last-day = Last day
log-clear = Clear
log-only-about = Only entries about: { $subject }
log-several-items = Several items match. Choose one, or type more of its name.
log-thumbnails-folded = Entries about the thumbnails that lists have shown are folded away.
log-show-them = Show them
log-about = About
log-not-shown-to-you = Not shown to you
log-all-its-entries = All its entries
log-no-newer-match = None of the newer entries matches. Go on with the earlier ones.
log-no-match = No entry that you may read matches.
log-earlier-entries = Earlier entries
