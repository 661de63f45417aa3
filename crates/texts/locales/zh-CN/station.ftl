### The status page of a station.

## The page

dock-station = 采集站
dock-stopped = 采集程序无响应，请联系管理员
dock-sealed = 已封存
dock-spool = 暂存
dock-offline = 未连接
dock-paused = 按计划暂停
dock-online = 已连接
dock-empty = 请接入记录仪
dock-folder = 文件夹
dock-recorder = 记录仪
dock-officer = 执法人员
dock-progress = 进度
dock-files = 文件
dock-more-problems = 其他问题

## What to do with a folder or camera

dock-folder-finished = 已全部上传
dock-folder-copied = 已暂存
dock-folder-working = 正在上传
dock-folder-waiting = 等待上传
dock-camera-finished = 可以取走
dock-camera-copied = 可以取走（尚未清空）
dock-camera-working = 请勿取走
dock-camera-waiting = 等待上传，请勿取走
dock-failed = 请联系管理员

## Problems

dock-problem-camera-pulled = 提前取走，请重新接入
dock-problem-card-full = 存储卡已满
dock-problem-card-read-only = 存储卡无法清空
dock-problem-clock-wrong = 时钟有误
dock-problem-evidence-lost = 服务器无法读取
dock-problem-footage-hidden = 音视频被隐藏
dock-problem-not-deleted = 未予删除
dock-problem-file-growing = 文件仍在写入
dock-problem-name-collision = 文件重名
dock-problem-renewal-failed = 证书无法续期
dock-problem-recorder-unregistered = 记录仪未登记
dock-problem-interrupted = 曾意外中断
dock-problem-wrong-receipt = 回执有误
dock-problem-unreadable = 无法读写
dock-problem-not-understood = 无法识别
dock-problem-mount-failed = 无法挂载
dock-problem-spool-full = 暂存区已满
dock-problem-gateway-unreachable = 无法连接
dock-problem-rejected = 被拒绝
dock-problem-space-low = 可用空间不足
dock-problem-station-clock-wrong = 采集站时钟有误
