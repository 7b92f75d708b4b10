-- A library's adding script, which gives the same reply whether it has stored the job or found its id taken. The binding
-- makes the script set is_stored where it writes the job, so telling the two apart costs no command.
local is_stored
local reply = (function()
{script}
end)()
if is_stored or type(reply) ~= 'string' then
    return reply
end
return {'interrex:duplicate', reply}
