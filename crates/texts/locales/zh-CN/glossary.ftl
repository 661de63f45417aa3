### The names of values. A value that belongs to several groups is listed once.

language-name = 中文

## Kinds of masks, and their reasons

mask-kind-face = 人脸
mask-kind-area = 局部画面
mask-kind-picture = 整个画面
mask-kind-mute = 声音
mask-reason-privacy = 他人个人隐私
mask-reason-minor = 保护未成年人
mask-reason-witness = 保护证人或举报人
mask-reason-trade-secret = 商业秘密
mask-reason-state-secret = 国家秘密
mask-reason-enforcement = 执法工作秘密

## Roles

name-developer = 开发者
name-station = 采集站
name-playback = 回放服务
name-system = 系统
name-officer = 执法人员
name-auxiliary = 辅助人员
name-custodian = 保管员
name-unit-head = 部门负责人
name-reviewer = 审查员
name-auditor = 审计员
name-administrator = 管理员
name-integration = 对接系统
name-operator = 运维人员
name-backup = 备份服务

## Kinds and classifications of evidence

name-video = 视频
name-audio = 音频
name-photo = 照片
name-document = 文书
name-electronic = 电子记录
name-ordinary = 普通
name-privacy = 个人隐私
name-trade-secret = 商业秘密
name-state-secret = 国家秘密

## Stages, types and states of cases

name-initiation = 启动受理
name-investigation = 调查取证
name-review = 审查决定
name-service = 送达执行
name-archiving = 归档
name-licence = 许可
name-penalty = 处罚
name-compulsion = 强制
name-inspection = 检查
name-expropriation = 征收
name-fee = 收费
name-mediation = 调解
name-adjudication = 裁决
name-information-disclosure = 信息公开
name-complaint = 投诉举报
name-open = 办理中
name-closed = 已结案
name-archived = 已归档

## Reasons for holds

name-objection = 异议
name-petition = 信访
name-resistance = 抗拒
name-flight = 逃避
name-obstruction = 阻碍
name-insult = 侮辱
name-attack = 殴打
name-mass-incident = 群体性事件
name-emergency = 突发事件
name-litigation = 复议诉讼
name-other = 其他

## Grants and dispositions

name-view = 查阅
name-copy = 复制
name-original = 调取原件
name-pending = 待审批
name-approved = 已批准
name-denied = 已驳回
name-revoked = 已撤销
name-expired = 已过期
name-used-up = 次数已用完
name-suspended = 已暂停
name-void = 已失效
name-proposed = 已提议
name-executing = 执行中
name-done = 已完成
name-cancelled = 已取消

## Automatic findings

name-gap = 中断
name-overlap = 重叠
name-repeated-number = 编号重复
name-missing-number = 编号缺失
name-clock-jump = 时钟跳变
name-out-of-order = 顺序错乱
name-late-upload = 逾期上传
name-clock-offset = 时钟偏差
name-no-capture-time = 无拍摄时间
name-no-number = 无编号
name-no-notice = 未告知
name-equal-content = 内容雷同
name-two-places = 同时出现在两地
name-media-mismatch = 文件与描述不符
name-damaged-media = 文件损坏
name-missing-start = 缺少开头
name-missing-end = 缺少结尾
name-no-recording = 非音像内容
name-invalid-signature = 签名无效
name-missing-signature = 缺少签名
name-failed-read-back = 回读失败
name-missing-notes = 缺少说明
name-important = 重要

## Documents and legal reviews

name-acceptance-record = 受理立案登记
name-on-site-record = 现场笔录
name-decision = 决定书
name-service-receipt = 送达回证
name-file-index = 卷内目录
name-captured-at = 发送时间
name-recipient = 收件人
name-consent = 事先同意
name-screenshot = 截图
name-lawful = 合法
name-unlawful = 不合法

## Reviews

name-interrupted = 记录中断
name-no-identification = 未出示证件
name-too-few-officers = 执法人员不足两人
name-no-landmark = 未拍摄现场标志
name-poor-quality = 画面或声音不清
name-misconduct = 行为不规范
name-waiting = 待审查
name-for-others = 须由他人审查
name-passed = 无问题
name-faulty = 有问题

## Dimensions and figures of statistics

name-unit = 部门
name-recorder = 记录仪
name-case-type = 执法类别
name-case-state = 案件状态
name-stage = 环节
name-volume = 日常监管卷
name-day = 日
name-month = 月
name-items = 证据数
name-audio-visual = 音像记录
name-hours = 记录时长（小时）
name-missing-segments = 缺失片段
name-unassigned = 未关联
name-late-uploads = 逾期上传
name-gaps = 中断
name-missing-notices = 未标记告知时间
name-failed-reviews = 审查不合格
name-cases = 立案数
name-incomplete-cases = 案卷不齐
name-archives-due = 应归档
name-late-archives = 逾期归档
name-recorders = 记录仪数
name-silent-recorders = 闲置记录仪
name-findings = 问题数
name-overdue-findings = 逾期问题
name-upload-rate = 上传率
name-assignment-rate = 关联率
name-timeliness-rate = 及时率
name-continuity-rate = 连续率
name-review-rate = 抽查率
name-pass-rate = 合格率
name-completeness-rate = 案卷完整率
name-archive-rate = 按期归档率
name-recorder-use = 记录仪使用率
name-correction-rate = 按期整改率

## Disks, ledger members and alarms

name-in-service = 运行中
name-released = 已释放
name-removed = 已移除
name-offline = 离线
name-suspect = 可疑
name-unreachable = 无法连接
name-leader = 领导者
name-follower = 跟随者
name-candidate = 候选者
name-learner = 学习者
name-stopped = 已停止
name-error = 故障
name-notice = 提示
name-witness-split = 见证方发现日志分叉
name-witness-silent = 见证方未联署
name-time-stamp-silent = 时间戳服务未签发
name-station-silent = 采集站失联
name-station-behind = 采集站上传积压
name-backup-stale = 备份未完成
name-alarms-undelivered = 告警未送达
name-administrators-missing = 可登录的管理员不足两人

## Derived files and redactions

name-viewing-copy = 播放副本
name-poster = 缩略图
name-sprite = 进度条预览图
name-pictures = 缩略图
name-transcript = 语音转写
name-correction = 转写更正
name-detection = 人脸检测
name-proposals = 人脸检测结果
name-redaction = 脱敏
name-redacted-copy = 脱敏副本
name-to-redact = 待脱敏
name-to-release = 待复核放行
name-to-deliver = 待交付
name-not-examined = 原件尚未检查
name-late-start = 画面或声音不从零时刻开始
name-picture-gap = 画面中断
name-uneven-sound = 声音中断或格式变化
name-several-tracks = 有多条画面或声音轨道
name-size-change = 画面尺寸变化
name-wrong-length = 标注的时长有误

## Causes of tasks

name-to-ordinary = 降为普通
name-to-privacy = 降为个人隐私
name-to-trade-secret = 降为商业秘密
name-no-location = 无地点
name-no-officers = 无执法人员
name-no-copy = 无副本
name-check-failed = 介质检测不合格
name-check-due = 检测到期
name-ambiguous = 匹配多个案件
name-not-permitted = 签署人无权归案
name-rule-withdrawn = 规则已撤回
name-officer-changed = 归属人员已更正

## Fields of a descriptor

name-kind = 类别
name-captured-until = 记录结束时间
name-officers = 执法人员
name-case = 案件
name-location = 地点
name-note = 说明
name-file-name = 文件名
name-media-type = 媒体类型
name-recording = 录制编号
name-sequence = 片段序号
name-notice-at-ms = 告知时刻
name-device-ahead-ms = 设备时钟偏差
name-station-at = 采集站时间
name-classification = 密级
name-source = 来源
name-signed-by = 签名人
name-landmark = 现场标志
name-routine = 日常监管
name-recorder-signature = 记录仪签名

## The inventory of a case

name-withheld = 未予提供
name-reassigned = 已改归他案

## Custody events

name-genesis = 启用保管记录
name-upload-opened = 开始上传
name-sealed = 封存
name-upload-aborted = 中止上传
name-viewed = 查阅
name-rejected = 拒绝
name-cluster-changed = 系统变更
name-damage-found = 发现损坏
name-damage-repaired = 修复损坏
name-directory-changed = 名录变更
name-policy-set = 修改管理规则
name-clock-confirmed = 确认时钟
name-case-opened = 立案
name-case-changed = 案件变更
name-case-closed = 结案
name-case-archived = 案件归档
name-case-reopened = 重新办理
name-assigned = 归入案件
name-noted = 添加备注
name-evidence-updated = 更正描述
name-related = 建立关联
name-classified = 定密
name-retention-extended = 延长保存期
name-copy-registered = 登记副本
name-hold-placed = 设置保全
name-hold-release-requested = 申请解除保全
name-hold-released = 解除保全
name-grant-requested = 申请调阅
name-grant-approved = 批准调阅
name-grant-denied = 驳回调阅
name-grant-revoked = 撤销调阅授权
name-copied = 复制
name-taken-out = 调取原件
name-disposition-proposed = 提议销毁
name-disposition-approved = 批准销毁
name-disposition-cancelled = 取消销毁
name-disposition-executed = 执行销毁
name-destroyed = 已销毁
name-watch-opened = 订阅变更
name-signed-in = 登录
name-signed-out = 退出登录
name-link-created = 创建链接
name-link-revoked = 撤销链接
name-legal-review-recorded = 法制审核
name-sample-ordered = 确定抽查方案
name-sample-drawn = 抽取样本
name-reviewed = 已审查
name-finding-opened = 提出问题
name-finding-answered = 答复问题
name-finding-escalated = 逾期上报
name-finding-closed = 办结问题
name-records-exported = 批量导出
name-read-back = 回读校验
name-change-proposed = 提出变更
name-change-approved = 批准变更
name-change-rejected = 驳回变更
name-declassification-requested = 申请降低密级
name-properties-read = 重新读取文件属性
name-hold-declined = 决定不予保全
name-match-dismissed = 匹配存疑，保持现状
name-attribution-requested = 申请认定归属
name-attribution-rejected = 驳回归属申请
name-attribution-confirmed = 确认归属
name-attribution-corrected = 更正归属
name-dispatch-rule-withdrawn = 撤回派警归案规则
name-hold-reviewed = 复核保全
name-arrival-recorded = 登记收到时间
name-notes-chosen = 选定随附备注
name-read-to-derive = 为生成派生文件读取原件
name-read-to-recover = 为修复同一记录仪的其他文件而读取
name-derived-file-sealed = 封存派生文件
name-derived-file-discarded = 放弃派生文件
name-derived-files-shown = 查看缩略图或语音转写
name-transcript-shown = 查看语音转写
name-redaction-started = 开始脱敏
name-proposals-shown = 查看检测到的人脸
name-redacted-copy-requested = 生成脱敏副本
name-redacted-copy-submitted = 脱敏副本提交复核
name-redacted-copy-returned = 退回脱敏副本
name-redacted-copy-released = 复核放行脱敏副本
name-redaction-confirmed = 重新核对脱敏
name-redaction-cancelled = 放弃脱敏
