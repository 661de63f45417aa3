### The texts that the code writes for the screens in crates/console/templates/redaction.

## lists.rs

redaction-answer-by = Answer by
redaction-redact = Redact
redaction-check-and-release = Check and release
redaction-deliver = Deliver
redaction-check-again = Check again
redaction-task-heading = Redaction

## mod.rs

redaction-detection-incomplete = The search for faces is not complete. Wait for it, or confirm that you have masked them yourself.
redaction-now-submitted = The copy is submitted for release.
redaction-now-returned = The copy is sent back to its editors.
redaction-now-cancelled = The redaction is given up.

## older.rs

redaction-check-recorded = The check is recorded.

## release.rs

redaction-copy-released = The copy is released.

## start.rs

redaction-wrong-arrival = The day of arrival is in the future, or too long ago. Correct it.
redaction-could-not-start = The redaction could not start.

## withheld.rs

redaction-redacted-copy = Redacted copy
redaction-viewing-copy-caption = Viewing copy, derived from the original

## words.rs

redaction-being-redacted = Being redacted
redaction-rendering = Rendering
redaction-to-submit = To submit
redaction-to-release = To release
redaction-released-to-deliver = Released, to deliver
redaction-answered = Answered
redaction-cancelled = Cancelled
redaction-part-to-end = { $start } – end
redaction-detection-running = Looking for faces…
redaction-rendering-running = Rendering the copy…
redaction-detection-queued = The search for faces waits.
redaction-rendering-queued = The rendering waits.
redaction-job-done = The work is complete.
redaction-detection-failed = The search for faces has failed.
redaction-rendering-failed = The rendering has failed.
redaction-no-detector = No face detector is installed or running. Ask an administrator.
redaction-classification = The policy does not let the server process evidence of this classification. Two administrators can change that.
redaction-mask-outside = A mask is never inside the picture, starts after the end, or mutes a recording without sound. Move or delete it.
redaction-missing-font = The server lacks the font for the name in the picture. Empty that field, or ask an administrator.
redaction-too-many-faces = There are too many faces. Give this up, and redact a shorter part.
redaction-out-of-range = The part is beyond the end of the recording. Give this up, and start with other times.
redaction-retrying = An attempt was interrupted, and another one follows.
redaction-mute-begins = { $mask }: the mute begins
redaction-mute-ends = { $mask }: the mute ends
redaction-mask-begins = { $mask }: the mask begins
redaction-mask-ends = { $mask }: the mask ends
redaction-appears-unmasked = { $mask }: appears without a mask
redaction-detector-unsure = { $mask }: the detector was unsure
redaction-entry-editor = edited by { $person }
redaction-state-returned = Sent back
