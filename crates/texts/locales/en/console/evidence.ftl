### The texts of crates/console/templates/evidence.

## Several screens

side-by-side-title = Side by side
evidence-recorder = Recorder
evidence-landmark = Landmark
evidence-written-record = Written record
evidence-none = None
evidence-signed-by = Signed by
evidence-automatic-findings = Automatic findings
evidence-kind = Kind

## bulk.html

bulk-select-whole-result = Select the whole result
bulk-compare-hint = Select 2 to 4 videos
bulk-hold-hint = Each item gets its own hold. One hold for a whole case is placed on the page of the case.
bulk-export-hint = This applies for copies. When the unit head has approved, you download the files or one package.
bulk-destroy-hint = Nothing is destroyed until two other people have approved. Items that are on hold or still retained are left out.
# A script fills in the quoted braces.
bulk-selected = Selected: {"{}"}
# A script fills in the quoted braces.
bulk-counts = Done: {"{done}"} of {"{all}"}. Failed: {"{failed}"}.
# A script fills in the quoted braces.
bulk-too-many = At most {"{}"} items can be selected. Narrow the search.
bulk-keep-this-page-open = Keep this page open.
bulk-stop = Stop
bulk-continue = Continue

## correction.html

correction-assign-to-case = Assign to a case
correction-assign = Assign
correction-classify-evidence = Classify the evidence
correction-correct-details = Correct the details
correction-hint = The file does not change, and the earlier details are kept.
correction-party-was-notified-at = Party was notified at
correction-position-hint = Minutes and seconds, such as 0:11
correction-evidence-id-of-screenshot = Evidence ID of the screenshot
correction-reason-for-correction = Reason for the correction

## evidence.html

evidence-assign-to-case = Assign to case
evidence-keep-as-routine-record = Keep as routine record
evidence-change-case-or-stage = Change case or stage
evidence-correct = Correct
evidence-place-another-hold = Place another hold
evidence-mark-in = Mark in
evidence-mark-out = Mark out
evidence-share-clip = Share clip
evidence-share = Share
evidence-redact-for-disclosure = Redact for disclosure
evidence-redacted-copies = Redacted copies
evidence-grants-and-shares = Grants and shares
evidence-about-this-evidence = About this evidence
evidence-other-cameras = Other cameras at this time
evidence-gps-track = GPS track
evidence-track-legend = ○ start, ● end. North is up.
evidence-position = Position
evidence-others-present = Others present
evidence-notice = Notice
evidence-marked-later = Marked later
evidence-segment = Segment
evidence-first-segment = first { $number }
evidence-last-segment = last { $number }
evidence-attributed-to = Attributed to
evidence-filed-by = Filed by
evidence-dispatch-rule = Dispatch rule { $rule }
evidence-recorder-signature = Recorder signature
evidence-signature-valid = Valid
evidence-signature-invalid = Invalid: the registered key has not signed this content
evidence-signature-missing = Missing, although the recorder has a key
evidence-signature-no-key = Not checked: the recorder has no key
evidence-file = File
evidence-format = Format
evidence-time-in-file = Time in the file
evidence-uploaded-by = Uploaded by
evidence-kept-until = Kept until
evidence-change-attribution = Change the attribution
evidence-attribute-title = Whose evidence is it?
evidence-keep-attribution = Leave the attribution as it is
evidence-decide-against-hold = Decide against a hold
evidence-dismiss-match = Leave the evidence where it is
evidence-routine-title = Keep as a routine record
evidence-routine-submit = Keep
evidence-routine-hint = Records of routine supervision need no case. They are kept in a volume of their unit, kind and period.
evidence-routine-kind = Kind
evidence-share-with-external-party = Share with an external party
evidence-request-approval = Request approval
evidence-share-hint = After the unit head has approved, you create a link and a code for the recipient, here or under Grants.
evidence-clip-hint = The clip starts at the preceding key frame. Leave both empty to share all.

## items.html

items-select = Select
items-findings-hint = Faults that Custos has found by itself
items-select-item = Select { $title }
items-time-of-upload = Time of upload
items-retention-ended = Retention ended { $time }

## player.html

player-tell-administrator = Report this to your administrator.
player-tell-sender = Report this to the sender of the link.
player-clip-of-copy = The clip is cut from the viewing copy, so that the recipient's browser can play it.
player-clip-waits = You can apply for a clip as soon as the viewing copy is complete:
player-video-label = Evidence { $label }
player-converting-for-this-browser = Converting for this browser…
player-converting-this-part = Converting this part…
player-no-recording = No recording at this time
player-not-for-administrators = Administrators cannot watch evidence.
player-administrators-hint = You decide who has access, so you have none yourself. A custodian, unit head, reviewer or auditor can watch it.
player-needs-grant = You need a grant to watch this.
player-mismatch = Stopped: the data differs from the sealed evidence.
player-mismatch-hint = It was damaged or changed on its way, and was not shown. The difference is near byte { $offset }
player-unreadable = Stopped: the stored data cannot be verified.
player-access-ended = Stopped: your access has ended.
player-access-ended-hint = The session, the grant or the clearance has expired or was revoked.
player-unsupported = This browser cannot show this format.
player-damaged = This browser cannot decode the recording at this position.
player-withheld = You may watch only a viewing copy, and there is none.
player-unprepared = Masks are drawn on a viewing copy, and there is none.
player-vlc-hint = In VLC, open the address of this link as a network stream. Use any name, and the code as the password.
player-download-file = Download the file
player-selected-hint = Sound, frames and notes
player-reconnecting = Reconnecting…
player-no-sound = This browser cannot play the sound
player-preview-not-verified = Preview, not verified
player-recovered = Recovered: times are reconstructed
player-preview-hint = The viewing copy is still being made. The player changes to it when it is sealed.
player-copy-hint = The original is unchanged, and can show more detail. The custody log says how the copy was made.
player-recovered-hint = The recording was cut off and has no index. Its frame rate is that of another file of this recorder.
player-verified-hint = This browser has checked each byte of the coloured parts of the timeline against the sealed hash.
player-verified = Verified
player-no-worker = Not verified: this browser runs no service worker
player-untrusted = Not verified: this browser does not trust the certificate of the server.
player-how-to-trust-it = How to trust it
player-offset-hint = Corrects the clock of this camera, on this screen only
player-offset = Offset, s
player-hold-or-share = Hold or share
player-purpose-of-viewing = Purpose of viewing
player-watch = Watch
player-purpose-case = Case handling
player-purpose-complaint = Complaint
player-purpose-proceedings = Legal proceedings
player-purpose-hint = The custody log records your name and this purpose.
player-title = Player
player-timeline = Timeline
player-play-hint = Play or pause (Space)
player-back = 5 seconds back (←)
player-forward = 5 seconds forward (→)
player-previous-frame = Previous frame (,)
player-next-frame = Next frame (.)
player-position = Position
player-position-hint = Type a position (G)
player-clock-hint = Time of capture, in your time zone
player-speed = Speed
player-speed-hint = Speed ([ and ])
player-mute = Mute
player-mute-hint = Mute (M)
player-still-hint = Save a still image (S)
player-save-frame = Save frame
player-full-screen = Full screen (F)

## search.html

search-words = Words
search-words-hint = Place, name, case, recorder or any words
search-captured-from = Captured from
search-until = Until
search-today = Today
search-last-7-days = Last 7 days
search-mine = Mine
search-without-case = Without a case
search-with-findings = With findings
search-covered-by-hold = Covered by hold { $hold }
search-clear-all = Clear all
search-more-filters = More filters
search-media-type = Media type
search-electronic-notice = Electronic notice
search-with-consent = With consent
search-without-consent = Without consent
search-retention = Retention
search-not-on-hold = Not on hold
search-lacks-details = Lacks details
search-found-cases = Cases: { $count }
search-show-all = Show all
search-did-you-mean = {" "}Did you mean:{" "}
search-none-unassigned = Nothing here waits to be assigned to a case.
search-show-cases = Show the cases
search-no-match = No evidence that you may read matches all of this. Try fewer words or a longer period.
search-empty = There is no evidence yet. Stations, officers and custodians upload it.
search-add-first-files = Add the first files
search-newest-first = newest first
search-older-evidence = Older evidence

## side_by_side.html

side-by-side-intro = Aligned by the clocks of the cameras. Sound and notes belong to the selected one.
side-by-side-no-common-time = These videos have no time in common.

## spoken.html

spoken-said-in-recordings = Said in recordings
spoken-caution = from transcripts, which can be wrong
spoken-incomplete = Some transcripts cannot be searched now, so results can be missing. Try again later.
spoken-more-moments = More moments
spoken-search-older-recordings = Search older recordings

## transcript.html

transcript-title = Transcript
transcript-derived-by-machine = Derived by a machine

## transcript_lines.html

transcript-notice-found = The recording seems to be announced here. Listen whether the officer says it.
transcript-listen-at = Listen at { $position }
transcript-confirm-notice = Confirm the notice
transcript-no-speech-was-detected = No speech was detected.
transcript-line-label = What is said at
transcript-corrected-by = Corrected by { $person }
transcript-machine-heard = The machine heard: { $words }
transcript-caution = It can be wrong. Only the recording is evidence.
transcript-correct-text = Correct the text
transcript-save-corrections = Save corrections
transcript-discard = Discard

## upload.html

upload-missing-document = Missing document: { $document }. If it is signed, say below by whom.
upload-drop = Drop files or folders here
upload-choose-files = Choose files
upload-drop-hint = Video, audio, photos and documents. What is sealed cannot be changed or taken back.
upload-case-optional = Case (optional)
upload-description-optional = Description (optional)
upload-more-details = More details
upload-signed-by = Signed by (party or witness)
upload-captured-hint = If empty, the time in the file counts
upload-kind-by-name = By the name of the file
upload-source-of-electronic-record = Source of an electronic record
upload-start-upload = Start upload
# A script fills in the quoted braces.
upload-total = {"{done}"} of {"{all}"} sealed
upload-back-to-case = Back to the case
upload-continue = Continue
upload-open = Open
upload-chosen = Ready. Choose Start upload.
upload-queued = Waits for its turn.
upload-hashing = Computing the hash…
upload-sending = Uploading. Keep this page open.
upload-sealing = Sealing…
upload-waiting = The connection is lost. The upload continues by itself.
upload-interrupted = Not finished. Choose the same file again, and it continues where it stopped.
upload-signed-out = Your session has ended. Sign in and choose the file again to continue.
upload-stalled = The server takes no data. Its disks may be full, or a proxy may limit the size of files. Tell your administrator.
upload-unreadable = The file cannot be read: it has changed, or its drive was removed. Choose it again.
upload-mismatch = The hash at the server differs from that of your file. Keep the file, and try again.
upload-sealed = Sealed. The receipt has the hash that this browser computed.
upload-known = You have uploaded this before. Its receipt has the hash that this browser computed.
# A script fills in the quoted braces.
upload-time-left = {"{}"} left
upload-receipt = Receipt
upload-evidence-id = Evidence
upload-log-entry = Log entry

## viewer.html

viewer-view = View
viewer-evidence = The evidence
viewer-zoom-out = Zoom out
viewer-zoom-in = Zoom in
viewer-fit = Fit
viewer-actual-size = Actual size
viewer-rotate-left = Rotate left
viewer-rotate-right = Rotate right
viewer-pdf-elsewhere = This browser shows PDF files in another program.
viewer-open-pdf = Open the PDF
viewer-full-screen = Full screen
