### The texts that the code writes for the screens in crates/console/templates/filing.

## attribution.rs

attribution-in-effect = 归属认定已生效。
attribution-waits = 已申请认定归属，等待另一位保管员或部门负责人在“待办”中批准。
attribution-entry-to = 归属于 { $person }
attribution-entry-instead-of = 取代 { $person }
attribution-entry-requested-by = 申请人 { $person }
attribution-nobody = 无人
attribution-conflict = 记录仪领用人为 { $old }，文件所记人员却是 { $named }。
attribution-asks-confirmation = { $by } 申请确认归属于 { $new }。
attribution-asks-correction = { $by } 申请将归属由 { $old } 更正为 { $new }。
attribution-confirmed-by = 经 { $first }、{ $second } 确认
attribution-corrected-by = 经 { $first }、{ $second } 更正，原归属：{ $old }
attribution-nobody-before = 无

## stations.rs

stations-station = 采集站
stations-edit = 编辑
stations-new-code = 重新接入
stations-not-registered = 未登记
stations-silent = 失联
stations-behind = 上传积压
stations-has-problems = 有异常
stations-healthy = 正常
stations-never-reported = 从未上报
stations-inactive = 已停用
stations-unknown = 未知
stations-last-report = 最近上报
stations-join-advice = 请完成接入并启动采集程序。
stations-waiting-files = 待传文件
stations-longest-wait = 最长等待
stations-free = 可用
stations-clock = 时钟偏差
stations-version = 版本
stations-none = 还没有已生效的采集站。
stations-minutes = { $minutes } 分钟
stations-hours = { $hours } 小时
stations-seconds = { $seconds } 秒
stations-problem-camera-pulled = 记录仪被提前拔出
stations-problem-card-full = 存储卡已满
stations-problem-card-read-only = 存储卡只读
stations-problem-clock-wrong = 记录仪时钟有误
stations-problem-evidence-lost = 服务器无法读取已封存的文件
stations-problem-footage-hidden = 音视频被隐藏或在回收站中
stations-problem-not-deleted = 无法确认文件已写完，未予删除
stations-problem-file-growing = 文件仍在写入
stations-problem-gateway-unreachable = 无法连接服务器
stations-problem-interrupted = 采集程序曾意外中断
stations-problem-mount-failed = 无法挂载记录仪
stations-problem-name-collision = 文件重名
stations-problem-not-understood = 无法识别文件名
stations-problem-renewal-failed = 证书无法续期
stations-problem-recorder-unregistered = 记录仪未登记
stations-problem-rejected = 上传被拒绝
stations-problem-space-low = 可用空间不足
stations-problem-spool-full = 暂存区已满
stations-problem-station-clock-wrong = 采集站时钟有误
stations-problem-unreadable = 文件无法读取
stations-problem-wrong-receipt = 服务器返回的回执有误
stations-another-problem = 其他异常
stations-approve-then-install = 须先由另一位管理员在“审批”中批准。然后在采集站计算机上安装 Custos，并以系统管理员身份运行此命令。
stations-install = 请在采集站计算机上安装 Custos，并以系统管理员身份运行此命令。
