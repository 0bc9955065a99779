local status = obj.status or {}
local labels = obj.metadata.labels or {}

-- Other Applications keep their own health.
if labels["app.kubernetes.io/managed-by"] ~= "aic" then
  local health = status.health or {}
  return { status = health.status or "Progressing", message = health.message or "" }
end

-- A sync wave waits for the first successful sync, and never for pods. An Application that has
-- nothing to change is Synced without a history.
local sync = status.sync or {}
if #(status.history or {}) > 0 or (sync.status == "Synced" and obj.operation == nil) then
  return { status = "Healthy", message = "Synced at least once" }
end

-- A failure ends the root's sync, whose retry reads the latest commit.
local operation = status.operationState or {}
if operation.phase == "Failed" or operation.phase == "Error" or (operation.retryCount or 0) > 0 then
  return { status = "Degraded", message = operation.message or "" }
end
for _, condition in ipairs(status.conditions or {}) do
  if condition.type == "ComparisonError" or condition.type == "InvalidSpecError" then
    return { status = "Degraded", message = condition.message or "" }
  end
end

return { status = "Progressing", message = "Waiting for the first sync" }
