// Calls to the leader. JavaScript has checked the types; the core checks the values.
#include "handle.h"

#include <string>

namespace interrex
{

static uint64_t Unsigned(const Napi::Value &value)
{
    return static_cast<uint64_t>(value.ToNumber().Int64Value());
}

// ask(name, bytes, timeoutMs, key | undefined, within): a ticket. `within` is a term, or with a
// key irx_call's within_partition.
Napi::Value Handle::Ask(const Napi::CallbackInfo &info)
{
    if (election_ == nullptr) {
        return Answer(info.Env(), IRX_ESTOPPED);
    }
    const std::string name = info[0].ToString();
    const std::string key = info[3].IsString() ? info[3].ToString() : std::string();
    const auto bytes = info[1].As<Napi::Uint8Array>();
    irx_call call{};
    call.name = name.c_str();
    call.data = bytes.Data();
    call.length = bytes.ByteLength();
    call.timeout_ms = info[2].ToNumber().Int64Value();
    call.key = info[3].IsString() ? key.c_str() : nullptr;
    call.within_term = call.key == nullptr ? Unsigned(info[4]) : 0;
    call.within_partition = call.key == nullptr ? 0 : static_cast<size_t>(Unsigned(info[4]));
    uint64_t ticket = 0;
    irx_error error{};
    if (irx_election_ask(election_, &call, &ticket, &error) != IRX_OK) {
        return Throw(info.Env(), make_error_, error);
    }
    return Ticket(info.Env(), IRX_OK, ticket);
}

// A call that has ended already needs nothing.
void Handle::Cancel(const Napi::CallbackInfo &info)
{
    (void)irx_election_cancel(election_, Unsigned(info[0]));
}

// handle(name, isHandled)
Napi::Value Handle::SetHandled(const Napi::CallbackInfo &info)
{
    const std::string name = info[0].ToString();
    irx_error error{};
    if (!info[1].ToBoolean()) {
        (void)irx_election_unhandle(election_, name.c_str());
    } else if (irx_election_handle(election_, name.c_str(), &error) != IRX_OK) {
        return Throw(info.Env(), make_error_, error);
    }
    return info.Env().Undefined();
}

// answer(ticket, outcome, bytes): the core tells the caller of an answer that is too large.
void Handle::Reply(const Napi::CallbackInfo &info)
{
    const auto outcome = static_cast<irx_call_outcome>(info[1].ToNumber().Int32Value());
    const auto bytes = info[2].As<Napi::Uint8Array>();
    (void)irx_election_answer(election_, Unsigned(info[0]), outcome, bytes.Data(),
                              bytes.ByteLength());
}

} // namespace interrex
