### The texts of crates/console/templates/supervision.

## Several screens

supervision-figure = Figure
supervision-before = Before
supervision-responsible = Responsible
supervision-due = Due
supervision-reviewed = Reviewed
supervision-with-faults = With faults
supervision-start-reviewing = Start reviewing
supervision-continue = Continue
supervision-period = Period
statistics-title = Statistics

## assessment.html

assessment-title = Assessment report { $selection }
assessment-heading = Assessment of whole-process recording
assessment-score-of-100 = Score, of 100
assessment-composition = How the score is made up
assessment-weight = Weight
assessment-score-hint = The score is the weighted mean of the rates. A rate without records (–) is left out.
assessment-figures-without-weight = Figures without a weight
assessment-ranking = Ranking
assessment-too-many-officers = There are too many officers for one ranking. The score of a unit leads to the ranking of its officers.
assessment-basis = Basis
assessment-sealed = Sealed
assessment-as-of = As of
assessment-log-size = entries in the custody log: { $count }
assessment-policy-version = Version { $version }
assessment-read-by = Read by
assessment-scope = only records that this person may read

## counted.html

counted-empty = There are no such records.

## figures.html

figures-score = Score

## finding.html

finding-page-reply = Reply
finding-page-close = Close the finding
finding-page-opened-by = Opened by { $person }
finding-page-reply-of = Reply of { $person }
finding-page-closed-by = Closed by { $person }
finding-page-violated-rule = Violated rule
finding-page-faults = Faults
finding-page-watch-at = Watch at { $position }
finding-page-risen-to = Risen to
finding-page-reply-title = Reply to the finding
finding-page-send = Send
finding-page-reply-text = Explanation, or what was corrected
finding-page-close-title = Close the finding

## review.html

review-title = Review { $title }
review-progress = Sample { $id }: { $reviewed } / { $total } reviewed
review-skip = Skip
review-sample-purpose = Random check { $id }
review-recording = Recording
review-segment = segment { $number }
review-details-link = Details, holds and custody log
review-moments-to-check = Moments to check
review-other-segment = Segment on its other side
review-related-evidence = Related evidence
review-your-verdict = Your verdict
review-tick-faults = Tick each fault that you see
review-finding = Finding
review-what-happened = What happened?
review-responsible = Who answers for the correction
review-responsible-hint = If empty, the first officer
review-record-finding-then-next = Record the finding, then next
review-record-finding = Record the finding
review-no-faults-then-next = No faults, then next
review-no-faults = No faults
review-unwatched = You cannot pass a recording that you have not seen. Open it in another program, or record a fault.
review-needs-another = Another person must review this: it needs the permission for its unit, and no part in the work.

## reviews.html

reviews-title = Reviews
reviews-draw-sample = Draw a sample
reviews-random-samples = Random samples
reviews-no-samples = There is no sample yet. A reviewer draws one, and then watches its recordings one after the other.
reviews-sample = Sample
reviews-drawn = Drawn
reviews-for-others = For another reviewer: { $count }
reviews-older-samples = Older samples
reviews-all-findings = All findings
reviews-open-findings = Open findings
reviews-no-findings = There are none that you may read.
reviews-finding = Finding
reviews-fault = Fault
reviews-risen-to = Risen to { $unit }
reviews-only-open-findings = Only open findings
reviews-include-closed-findings = Include closed findings
reviews-draw-random-sample = Draw a random sample
reviews-draw = Draw
reviews-draw-hint = It is drawn from the video and audio that was sealed in the period. Nobody can choose the result, and you can draw only once for a unit and period.
reviews-last-month = Last month
reviews-this-month-until-now = This month until now
reviews-last-quarter = Last quarter
reviews-today-until-now = Today until now
reviews-size-percent-or-count = Size (percent or count)
reviews-measured-in = Measured in
reviews-percent-rounded-up = Percent, rounded up
reviews-recordings = Recordings
reviews-take-that-many = Take that many
reviews-in-total = In total
reviews-of-each-unit = Of each unit
reviews-of-each-officer = Of each officer

## sample.html

sample-title = Sample { $id }
sample-nothing-waits = Nothing in this sample waits for you.
sample-samples-and-findings = Samples and findings
sample-drawn = Drawn
sample-how-it-was-drawn = How it was drawn
sample-drawn-by = By
sample-size = Size
sample-seed = Seed
sample-seed-hint = The root of the custody log at size { $size }

## statistics.html

statistics-assessment-report = Assessment report
statistics-highest = Highest
statistics-empty = There are no records in this period.
statistics-rates = Rates
statistics-counts = Counts
statistics-hint = Evidence counts in the period in which it was sealed. The figures cover only what you may read. Each number opens its records.

## statistics_form.html

statistics-rows = Rows
statistics-show = Show
