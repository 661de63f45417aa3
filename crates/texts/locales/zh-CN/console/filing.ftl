### The texts of crates/console/templates/filing.

## Several screens

filing-withdrawn = 已撤回

## attribution_parts.html

attribution-waits-for-second-person = 等待第二人批准
attribution-approve-attribution = 批准归属认定
attribution-withdraw-request = 撤回申请
attribution-reject-request = 驳回申请
attribution-conflict-hint = 请更正记录仪中的人员编号，或将记录仪配发给实际使用人。
attribution-decide-who-recorded-it = 认定拍摄人
attribution-hint = 两位保管员或部门负责人选定同一人后生效，该证据即归属于此人。文件所记人员中没有此人的，该证据不再属于这些人员。
attribution-recorded-by = 拍摄人

## filing.html

filing-marked-as-important = 重点标记
filing-important-hint = 记录仪已将此录像标记为重点，须由保管员决定是否保全。
filing-hold-it = 予以保全
filing-no-hold-needed = 无须保全
filing-which-case-is-it = 应归入哪个案件？
filing-choose = 选择
filing-another-case = 其他案件
filing-leave = 保持现状

## stations.html

stations-title = 采集站
stations-outdated = 数据已过时：服务器没有响应，或会话已结束。
stations-problems = 异常：{ $station } ({ $count })
stations-rules-from-dispatch-lists = 派警归案规则
stations-no-rules = 派警记录可将录像自动归入案件。由保管员以表格形式导入。
stations-from = 开始时间
stations-until = 结束时间
stations-signed-by = 签署人
stations-earlier-rules = 更早的规则
