// The calls for polls. Only a declaration can throw: the others must not disturb a supervisor.
#include "handle.h"

#include <string>

namespace interrex
{

// pollDeclare(name, interval, progressTimeout). On a closed election, the poll itself never runs.
Napi::Value Handle::PollDeclare(const Napi::CallbackInfo &info)
{
    const std::string name = info[0].ToString();
    irx_error error{};
    const int code =
        irx_election_poll_declare(election_, name.c_str(), info[1].ToNumber().Int64Value(),
                                  info[2].ToNumber().Int64Value(), &error);
    if (code == IRX_ECONFIG || code == IRX_ENOMEM) {
        return Throw(info.Env(), make_error_, error);
    }
    return info.Env().Undefined();
}

// pollHold(name): as irx_poll_hold.
Napi::Value Handle::PollHold(const Napi::CallbackInfo &info)
{
    const std::string name = info[0].ToString();
    return Napi::Number::New(info.Env(), irx_election_poll_hold(election_, name.c_str()));
}

// pollNote(name, event, errorName?, errorMessage?)
Napi::Value Handle::PollNote(const Napi::CallbackInfo &info)
{
    const std::string name = info[0].ToString();
    const auto event = static_cast<irx_pass_event>(info[1].ToNumber().Int32Value());
    const std::string type = info[2].IsString() ? info[2].ToString() : std::string();
    const std::string message = info[3].IsString() ? info[3].ToString() : std::string();
    irx_election_poll_note(election_, name.c_str(), event, type.c_str(), message.c_str());
    return info.Env().Undefined();
}

Napi::Value Handle::PollIsAborted(const Napi::CallbackInfo &info)
{
    const std::string name = info[0].ToString();
    return Napi::Boolean::New(info.Env(), irx_election_poll_is_aborted(election_, name.c_str()));
}

} // namespace interrex
