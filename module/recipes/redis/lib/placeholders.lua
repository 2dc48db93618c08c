-- Adds or removes placeholders for stream entries that are pending but deleted, since XCLAIM ignores missing entries.
-- KEYS[1] is the stream. ARGV is "add" or "remove", followed by the pending ids.
local stream, marker = KEYS[1], '\0cutover placeholder\0'

local function find(id) return redis.call('XRANGE', stream, id, id)[1] end

local function sort_by_id(entries)
    for _, entry in ipairs(entries) do
        entry.order = string.gsub(entry[1], '%d+', function(digits) return string.rep('0', 20 - #digits) .. digits end)
    end
    table.sort(entries, function(a, b) return a.order < b.order end)
end

-- A stream only accepts increasing ids, so it has to be rebuilt.
local function add()
    local entries = {}
    for i = 2, #ARGV do
        if not find(ARGV[i]) then table.insert(entries, { ARGV[i], { marker, '' } }) end
    end
    if #entries == 0 then return end
    for _, entry in ipairs(redis.call('XRANGE', stream, '-', '+')) do table.insert(entries, entry) end
    sort_by_id(entries)
    redis.call('DEL', stream)
    for _, entry in ipairs(entries) do redis.call('XADD', stream, entry[1], unpack(entry[2])) end
end

local function remove()
    for i = 2, #ARGV do
        if find(ARGV[i])[2][1] == marker then redis.call('XDEL', stream, ARGV[i]) end
    end
end

if ARGV[1] == 'add' then add() else remove() end
