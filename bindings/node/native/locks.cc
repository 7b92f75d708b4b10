// The calls for locks. JavaScript has checked the types; the core checks the values.
#include "handle.h"

#include <string>

namespace interrex
{

static irx_lock LockOf(const Napi::CallbackInfo &info)
{
    return {static_cast<uint64_t>(info[0].ToNumber().Int64Value()),
            static_cast<uint64_t>(info[1].ToNumber().Int64Value())};
}

// lock(key, options, run, isJob): its tickets, {taken, ended}.
Napi::Value Handle::Lock(const Napi::CallbackInfo &info)
{
    if (election_ == nullptr) {
        return Answer(info.Env(), IRX_ESTOPPED);
    }
    const std::string key = info[0].ToString();
    const auto given = info[1].As<Napi::Object>();
    irx_lock_request request{};
    request.size = sizeof request;
    request.key = key.c_str();
    request.options.wait_ms = given.Get("waitMs").ToNumber().Int64Value();
    request.options.lease_ms = given.Get("leaseMs").ToNumber().Int64Value();
    request.options.fast_takeover = given.Get("isFast").ToBoolean();
    request.run = info[2].ToNumber().Int64Value();
    request.is_job = info[3].ToBoolean() ? 1 : 0;
    irx_lock lock{};
    irx_error error{};
    if (irx_election_lock_request(election_, &request, &lock, &error) != IRX_OK) {
        return Throw(info.Env(), make_error_, error);
    }
    Napi::Object tickets = Napi::Object::New(info.Env());
    tickets.Set("taken", Number(lock.taken));
    tickets.Set("ended", Number(lock.ended));
    return tickets;
}

// lockHolder(key): a ticket.
Napi::Value Handle::LockHolder(const Napi::CallbackInfo &info)
{
    if (election_ == nullptr) {
        return Answer(info.Env(), IRX_ESTOPPED);
    }
    const std::string key = info[0].ToString();
    uint64_t ticket = 0;
    irx_error error{};
    if (irx_election_lock_holder(election_, key.c_str(), &ticket, &error) != IRX_OK) {
        return Throw(info.Env(), make_error_, error);
    }
    return Napi::Value::From(info.Env(), Number(ticket));
}

Napi::Value Handle::LockRemaining(const Napi::CallbackInfo &info)
{
    return Milliseconds(info.Env(), irx_election_lock_remaining_ms(election_, LockOf(info)));
}

void Handle::KeepLocks(const Napi::CallbackInfo &info)
{
    (void)irx_election_keep_locks(election_, info[0].ToBoolean());
}

// A request that has ended already needs nothing.
void Handle::Unlock(const Napi::CallbackInfo &info)
{
    (void)irx_election_unlock(election_, LockOf(info));
}

} // namespace interrex
