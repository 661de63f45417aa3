### The texts of crates/console/templates/shared.

## base.html

frame-poster = Poster, derived from the original
frame-skip-to-content = Skip to the content
frame-menu = Menu
frame-screens = Screens
frame-search-evidence = Search evidence
frame-search = Search
frame-help = Help
frame-shortcuts = Shortcuts
frame-no-scripts = Scripts are off in this browser. Custos needs them to sign you in and to verify what you watch.
frame-old-browser = This browser is too old. Use Chrome 86, Firefox 102, Safari 16 or a later one.
frame-insecure = This connection is not secure, so the browser offers no keys and no verification. Open the console with https.
frame-no-storage = This browser blocks cookies or site data. Custos needs them for your session.
frame-setup-open = The setup is not finished: until a second administrator joins, one person alone can give anybody access. Upload no real evidence yet.
frame-doubtful-time = The clock of the server has jumped. Recent times are doubtful until it is corrected or two people confirm it.
frame-offline = Custos does not respond. Try again.
frame-sign-in-again = Copy what you have typed, and sign in again.
frame-browser-failed = The browser could not do this. Try again, or use another browser.
frame-copied = Copied.
frame-still-saved = The still image is in your downloads.
frame-verified-in-browser = Verified in the browser.
frame-not-verified = Not verified.
frame-custody-log-entry = Custody log entry
frame-keys-screen = Go to a screen
frame-keys-table = Move in a table
frame-space-key = Space
frame-keys-seek = 5 seconds back or forward
frame-keys-frame = One frame back or forward
frame-keys-speed = Slower or faster
frame-keys-position = Go to a position
frame-keys-mute = Mute, full screen
frame-keys-note = Note this moment
frame-keys-still = Save a still image
frame-keys-marks = Mark in, mark out
frame-keys-hold = Place a hold
frame-keys-pass = In a review: no faults
frame-keys-utc = Show or hide UTC
frame-keys-leave = Leave a field or a dialog
frame-certificate-of-this-server = Certificate of this server
frame-session-hint = Your session ends after 30 minutes without use, and after 12 hours at the latest. Signing out everywhere also revokes your links, except those for external parties.
frame-sign-out-everywhere = Sign out everywhere
frame-sign-out = Sign out

## failure.html

failure-page-ask-sender = Ask the sender for a new one.
failure-page-back = Back
failure-page-go-to-home-page = Go to the home page

## parts.html

parts-optional = { $label } (optional)
parts-sign-in-command = Run this command on a machine that has your certificate, and open the link that it prints:
parts-logged-time = Time in the log: { $time }
parts-corrected-time = Corrected time
parts-notes = Notes
parts-note = Note
parts-note-hint = Note this moment (N). Enter saves it.
parts-note-readers = Everybody who may read the record of this item reads its notes, also administrators and other units. A note cannot be deleted. It goes into a package only if the approver includes it.
parts-save-note = Save note
parts-superseded = Superseded
parts-no-notes-yet = No notes yet.
parts-reviews = Reviews
parts-player-link-hint = The link works for one hour, for anybody who has it. The custody log records it as your view.
parts-link-for-another-program = Link for another program
parts-vlc-hint = In VLC, choose Media › Open Network Stream and paste the link. ffplay, mpv and curl also open it.

## picker.html

picker-one-hint = Type or choose
picker-many-hint = Type or choose to add
picker-remove = Remove
picker-suggestions = Suggestions
