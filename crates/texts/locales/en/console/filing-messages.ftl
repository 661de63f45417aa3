### The texts that the code writes for the screens in crates/console/templates/filing.

## attribution.rs

attribution-in-effect = The attribution is in effect.
attribution-waits = The attribution is requested. Another custodian or a unit head finds it under Tasks.
attribution-entry-to = to { $person }
attribution-entry-instead-of = instead of { $person }
attribution-entry-requested-by = requested by { $person }
attribution-nobody = nobody
attribution-conflict = The camera was issued to { $old }, but the file names { $named }.
attribution-asks-confirmation = { $by } asks to confirm the attribution to { $new }.
attribution-asks-correction = { $by } asks to attribute it to { $new } instead of { $old }.
attribution-confirmed-by = Confirmed by { $first } and { $second }
attribution-corrected-by = Corrected by { $first } and { $second }; before: { $old }
attribution-nobody-before = nobody

## stations.rs

stations-station = Station
stations-edit = Edit
stations-new-code = New code
stations-not-registered = Not registered
stations-silent = Silent
stations-behind = Behind
stations-has-problems = Has problems
stations-healthy = Healthy
stations-never-reported = Never reported
stations-inactive = Inactive
stations-unknown = Unknown
stations-last-report = Last report
stations-join-advice = Join it, and start its agent.
stations-waiting-files = Waiting files
stations-longest-wait = Longest wait
stations-free = Free
stations-clock = Clock
stations-version = Version
stations-none = No station is in use yet.
stations-minutes = { $minutes } min
stations-hours = { $hours } h
stations-seconds = { $seconds } s
stations-problem-camera-pulled = Camera removed too early
stations-problem-card-full = Card is full
stations-problem-card-read-only = Card is read-only
stations-problem-clock-wrong = Camera clock is wrong
stations-problem-evidence-lost = Server cannot read a sealed file
stations-problem-footage-hidden = Recording is hidden or in a trash
stations-problem-not-deleted = Files may be in use, and stay
stations-problem-file-growing = File is still being written
stations-problem-gateway-unreachable = Gateway is unreachable
stations-problem-interrupted = Agent was interrupted
stations-problem-mount-failed = Camera cannot be mounted
stations-problem-name-collision = Files have the same name
stations-problem-not-understood = File name is not understood
stations-problem-renewal-failed = Certificate cannot be renewed
stations-problem-recorder-unregistered = Recorder is not registered
stations-problem-rejected = Upload was rejected
stations-problem-space-low = Little free space
stations-problem-spool-full = Spool is full
stations-problem-station-clock-wrong = Station clock is wrong
stations-problem-unreadable = File cannot be read
stations-problem-wrong-receipt = Gateway sent a wrong receipt
stations-another-problem = Another problem
stations-approve-then-install = Another administrator must first approve the station under Approvals. Then install Custos on its computer, and run this command there as root.
stations-install = Install Custos on the computer of the station, and run this command there as root.
