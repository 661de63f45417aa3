### Automatic findings. English pages show the more exact line of the server in place of a summary.

fault-notice-unmarked = No notice marked

## The summary of each kind

fault-gap = There is a gap after the previous segment
fault-overlap = Its capture overlaps that of another segment
fault-repeated-number = Another segment has the same number
fault-missing-number = Segments before it are missing
fault-clock-jump =
    { $sign ->
        [negative] The recorder's clock was set back
       *[positive] The recorder's clock was set ahead
    }
fault-out-of-order = The segments were not uploaded in the order of their numbers
fault-late-upload = It was not uploaded in time
fault-clock-offset =
    { $sign ->
        [negative] The device's clock is behind the server's
       *[positive] The device's clock is ahead of the server's
    }
fault-no-capture-time = The start or end of the capture is missing, or they are reversed
fault-no-number = This segment has no number
fault-no-notice = The notice to the party is not marked, or is marked after the end
fault-equal-content = Evidence of another case has the same content
fault-two-places = Other evidence shows the same officer in another place at this time
fault-media-mismatch = The file contradicts its description
fault-damaged-media = A part of the file is missing or cannot be parsed
fault-missing-start = The first segments of the recording have not arrived
fault-missing-end = The last segments of the recording have not arrived
fault-no-recording = The file is empty, or is no recording
fault-invalid-signature = The signature does not match the key of the recorder
fault-missing-signature = The recorder has a key, but the file is not signed
fault-failed-read-back = The stored content is not the sealed one

## What a file contradicts

fault-claim-media-type = The file contradicts its description
fault-claim-file-name = The extension of the file does not match its content or kind
fault-claim-kind = The stated kind does not match the content
fault-claim-capture-time = The file has another time of capture than the stated one
fault-claim-duration = The file has another duration than the stated one

## A summary with its figures

fault-with-figure = { $summary } ({ $figure })
fault-with-figures = { $summary } ({ $numbers }, { $length })
fault-with-delay = { $summary } (uploaded { $length } after its capture)
fault-segment = segment { $first }
fault-segments = segments { $first } to { $last }
fault-seconds = { $seconds }.{ $tenths } s
fault-minutes = { $minutes } min { $seconds } s
fault-hours = { $hours } h { $minutes } min
fault-days = { $days } d { $hours } h
