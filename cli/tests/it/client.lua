-- SPDX-License-Identifier: Apache-2.0
-- Lets Neovim use the language server in the scenario $SCENARIO, and writes observations to a file.
local seen, published, titles, ended = {}, {}, {}, 0
local function note(...) table.insert(seen, string.format(...)) end
local function await(condition) assert(vim.wait(120000, condition, 20), table.concat(seen, "\n")) end

local function on_progress(_, progress)
  local value = progress.value
  titles[progress.token] = titles[progress.token] or value.title
  note("%s %s: %s", value.kind, titles[progress.token], value.message or "")
  if value.kind == "end" then ended = ended + 1 end
end

local client = vim.lsp.start_client({
  cmd = { vim.env.SERVER, "--lsp", "--timelimit=60s" },
  root_dir = vim.fn.getcwd(),
  handlers = {
    ["textDocument/publishDiagnostics"] = function(_, result) published = result.diagnostics end,
    ["window/showMessage"] = function(_, result) note("message: %s", result.message) end,
    ["$/progress"] = on_progress,
  },
})
vim.lsp.buf_attach_client(0, client)

-- Waits for the end of the two processes that opening or saving a file starts.
local function await_run()
  await(function() return ended == 2 end)
  ended = 0
end

local function note_diagnostics()
  for _, diagnostic in ipairs(published) do
    local start = diagnostic.range.start
    note("diagnostic at %d:%d with severity %d: %s", start.line, start.character, diagnostic.severity, diagnostic.message)
    for _, related in ipairs(diagnostic.relatedInformation) do
      note("related at %d: %s", related.location.range.start.line, related.message)
    end
  end
end

local function hover(line, character)
  local place = { textDocument = { uri = vim.uri_from_bufnr(0) }, position = { line = line, character = character } }
  local result = vim.lsp.buf_request_sync(0, "textDocument/hover", place, 120000)[client].result
  return result and result.contents.value or "no hover"
end

local scenarios = {}

-- For examples/fill-bug.c.
function scenarios.edit()
  await_run()
  note_diagnostics()
  -- Without the file, a new run could not answer.
  assert(os.rename("p.c", "hidden"))
  note("%s\n%s", hover(7, 8), hover(5, 8))
  assert(os.rename("hidden", "p.c"))

  vim.cmd("%substitute/length > 8/length >= 8/")
  note("unsaved: %s", hover(7, 8))
  vim.cmd("write!")
  await_run()
  note("after the fix: %d diagnostics\n%s", #published, hover(7, 8))

  vim.cmd([[call append(0, '#include "missing.h"') | write!]])
  await_run()
  note("after an error: %s", hover(7, 8))
end

-- For a program with a violation, and with another check that keeps the run busy.
function scenarios.unfinished()
  await(function() return #published > 0 end)
  note_diagnostics()
  note("%s", hover(published[1].range.start.line, 0))
end

scenarios[vim.env.SCENARIO]()
vim.fn.writefile(vim.split(table.concat(seen, "\n"), "\n"), "seen")
