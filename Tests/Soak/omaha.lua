-- For wrk: check-ins in update_engine's format, from 100,000 machines in turn.
local file = assert(io.open("Tests/Fuzz/OmahaCorpus/request.xml"))
local before, after = file:read("*a"):match('^(.*machineid=")[0-9a-f]+(".*)$')
local count = 0

function request()
    count = count + 1
    return wrk.format("POST", "/v1/update", nil, before .. (count % 100000) .. after)
end
