### The texts that the code writes for the screens in crates/console/templates/supervision.

## findings.rs

findings-closed = Closed
findings-closed-late = Closed late
findings-awaits-correction = Awaits correction
findings-answered = Answered

## reviews.rs

review-not-recorded = Not recorded: { $length }
review-gap-before-segment = Gap before this segment
review-no-notice-marked = No notice is marked
review-notice-question = Is the party told of the recording?
review-start-question-landmark = Do two officers show their certificates? Landmark: { $landmark }
review-start-question = Do two officers show their certificates?
review-start = Start
review-notice-marked-later = Notice, marked later
review-notice = Notice
review-gap-after-segment = Gap after this segment
review-last-seconds = Last seconds
review-end-question = Does it stop in the middle of the event?

## statistics.rs

statistics-this-month = This month
statistics-this-quarter = This quarter
statistics-this-year = This year
statistics-last-year = Last year
statistics-several-officers = This is the name of several officers. Choose one from the list.
statistics-none = (none)
figure-meaning-missing-notes = Video and audio without a written note
figure-meaning-items = Evidence that was sealed in the period
figure-meaning-audio-visual = The items that are video or audio
figure-meaning-hours = Length of all video and audio
figure-meaning-missing-segments = Numbers that are missing next to these segments
figure-meaning-unassigned = Items without a case or a volume
figure-meaning-late-uploads = Uploaded after the limit, or without a time of capture
figure-meaning-gaps = Segments that follow a gap, or precede a missing end
figure-meaning-missing-notices = Recordings without a mark for the notice to the party
figure-meaning-reviewed = Video and audio with a verdict
figure-meaning-failed-reviews = Reviewed items with a fault
figure-meaning-cases = Cases that were opened in the period
figure-meaning-incomplete-cases = Cases that lack something in a stage that they have left
figure-meaning-archives-due = Cases whose archiving deadline is in the period
figure-meaning-late-archives = Cases that have missed that deadline
figure-meaning-recorders = Active recorders at the end of the period
figure-meaning-silent-recorders = Recorders without video or audio in the period
figure-meaning-findings = Findings that reviewers opened in the period
figure-meaning-overdue-findings = Findings that were not closed by their deadline
figure-meaning-upload-rate = Arrived ÷ (arrived + missing segments)
figure-meaning-assignment-rate = Share of items in a case or a volume
figure-meaning-timeliness-rate = Share of video and audio that was uploaded in time
figure-meaning-continuity-rate = Share of video and audio that follows no gap
figure-meaning-review-rate = Share of video and audio with a verdict
figure-meaning-pass-rate = Share of reviewed items without a fault
figure-meaning-completeness-rate = Share of cases that lack nothing so far
figure-meaning-archive-rate = Share of due cases that are not late
figure-meaning-recorder-use = Share of recorders that were used
figure-meaning-correction-rate = Share of findings that are not overdue
