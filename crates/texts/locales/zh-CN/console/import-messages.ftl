### The texts that the code writes for the screens in crates/console/templates/import.

## Headings of an empty table. crates/exchange/src/import/spellings.rs must know each of them.

import-column-units-id = 部门编号
import-column-persons-id = 用户名
import-column-cases-id = 案号
import-column-case = 案号
import-column-id = 设备编号
import-column-units-title = 部门名称
import-column-persons-title = 姓名
import-column-title = 案件名称
import-column-parent = 上级部门
import-column-unit = 部门
import-column-active = 是否启用
import-column-role = 角色
import-column-certificate-no = 执法证号
import-column-officer = 执法证号
import-column-clearance = 密级
import-column-classification = 密级
import-column-model = 型号
import-column-signing-key = 签名公钥
import-column-issued-to = 领用人
import-column-case-type = 案件类型
import-column-location = 地点
import-column-officers = 执法人员
import-column-parties = 当事人
import-column-custodian = 保管员
import-column-from = 开始时间
import-column-until = 结束时间
import-column-date = 日期
import-column-stage = 环节
import-column-reference = 任务编号

## dispatch.rs

import-items-in-period = 该时段已有证据：{ $count }

## mod.rs

import-too-large = 文件不能超过 4 MiB 或 20000 行，请拆分后导入。
import-fault-in-column = { $column }：{ $reason }

## records.rs

import-inactive = 停用
import-change-lost-zeros = { $column }：{ $old } → { $new }（开头的零可能被表格软件去掉了）
import-unknown-unit = 该部门不存在、已停用或有重名。请先添加部门，或填写部门编号。
import-unknown-person = 没有符合条件的此人，或有重名。请填写其用户名。
import-imported-from-table = 从表格导入
import-earlier-change-waits = 此前的变更尚未审批，本次不导入。
import-change = { $column }：{ $old } → { $new }

## words.rs

import-units = 部门
import-people = 人员
import-recorders = 记录仪
import-stations = 采集站
import-dispatch-list = 派警记录
import-units-advice = 部门编号不含空格，以后不能更改。请为每个部门填写上级部门，否则它将成为独立的单位。
import-persons-advice = 角色可填：执法人员、辅助人员、保管员、部门负责人、审查员、审计员、管理员。执法人员须有执法证号。密级可填：普通、个人隐私、商业秘密、国家秘密。导入后，请在“人员”中邀请需要登录的人。
import-stations-advice = 是否启用可填“是”或“否”，留空为“是”。导入后，请在“采集站”中为各站生成接入码。
import-cases-advice = 案件类型可填处罚、强制、检查等。执法人员填执法证号，用分号隔开。
import-dispatch-advice = 执法人员在该时段的记录将自动归入案件。时间按本单位时区填写，如 2026-03-01 08:30。
import-error = 有错误
import-rejected = 不能导入
import-warning = 请留意
import-changed = 修改
import-new = 新增
import-waits-for-approval = 待审批
import-unchanged = 无变化
import-recorders-advice = 领用人可填姓名或用户名，在库的留空。是否启用可填“是”或“否”，留空为“是”。
