// What members say to one another: their meta, messages, the published value. Bytes go in and a
// ticket comes out; what became of it is told by a settled event. What the bytes mean, and to whom
// a message may go, is not decided here.
#include "handle.h"

extern "C" {
#include "features/jobs/job_backend.h"
#include "runtime/fenced.h"
}

#include <string>

namespace interrex
{

using Data = Napi::Buffer<uint8_t>;

// refreshMembers(): a ticket.
Napi::Value Handle::RefreshMembers(const Napi::CallbackInfo &info)
{
    if (election_ == nullptr) {
        return Answer(info.Env(), IRX_ESTOPPED);
    }
    uint64_t ticket = 0;
    int code = irx_election_refresh_members(election_, &ticket);
    return Ticket(info.Env(), code, ticket);
}

Napi::Value Handle::IsCaughtUp(const Napi::CallbackInfo &info)
{
    return Napi::Boolean::New(info.Env(), irx_election_is_caught_up(election_));
}

// whenCaughtUp(): a ticket.
Napi::Value Handle::WhenCaughtUp(const Napi::CallbackInfo &info)
{
    uint64_t ticket = 0;
    int code = election_ ? irx_election_when_caught_up(election_, &ticket) : IRX_ESTOPPED;
    return Ticket(info.Env(), code, ticket);
}

// setMeta(bytes, waits): a ticket, or 0 where nobody waits.
Napi::Value Handle::SetMeta(const Napi::CallbackInfo &info)
{
    if (election_ == nullptr) {
        return Answer(info.Env(), IRX_ESTOPPED);
    }
    uint64_t ticket = 0;
    bool waits = info[1].ToBoolean();
    Data data = info[0].As<Data>();
    int code =
        irx_election_set_meta(election_, data.Data(), data.Length(), waits ? &ticket : nullptr);
    return Ticket(info.Env(), code, ticket);
}

// receive(from, bytes): what the application carried here.
Napi::Value Handle::Receive(const Napi::CallbackInfo &info)
{
    if (election_ == nullptr) {
        return Answer(info.Env(), IRX_ESTOPPED);
    }
    std::string from = info[0].ToString();
    Data data = info[1].As<Data>();
    return Answer(info.Env(),
                  irx_election_receive(election_, from.c_str(), data.Data(), data.Length()));
}

Napi::Value Handle::ChangeVoters(const Napi::CallbackInfo &info,
                                 decltype(irx_election_set_voters) *change)
{
    if (election_ == nullptr) {
        return Answer(info.Env(), IRX_ESTOPPED);
    }
    std::string voters = info[0].ToString();
    irx_error error{};
    if (change(election_, voters.c_str(), &error) == IRX_OK) {
        return info.Env().Undefined();
    }
    return Throw(info.Env(), make_error_, error);
}

// setVoters("a,b,c")
Napi::Value Handle::SetVoters(const Napi::CallbackInfo &info)
{
    return ChangeVoters(info, irx_election_set_voters);
}

// addVoter("d")
Napi::Value Handle::AddVoter(const Napi::CallbackInfo &info)
{
    return ChangeVoters(info, irx_election_add_voter);
}

// removeVoter("d")
Napi::Value Handle::RemoveVoter(const Napi::CallbackInfo &info)
{
    return ChangeVoters(info, irx_election_remove_voter);
}

// restore(bytes)
Napi::Value Handle::Restore(const Napi::CallbackInfo &info)
{
    if (election_ == nullptr) {
        return Answer(info.Env(), IRX_ESTOPPED);
    }
    Data state = info[0].As<Data>();
    irx_error error{};
    if (irx_election_restore(election_, state.Data(), state.Length(), &error) == IRX_OK) {
        return info.Env().Undefined();
    }
    return Throw(info.Env(), make_error_, error);
}

// persisted(null), or persisted("why not")
void Handle::Persisted(const Napi::CallbackInfo &info)
{
    std::string failure = info[0].ToString();
    if (election_ != nullptr) {
        irx_election_persisted(election_, info[0].IsNull() ? nullptr : failure.c_str());
    }
}

// metaOf(id): the bytes that this member says of itself, or null.
Napi::Value Handle::MetaOf(const Napi::CallbackInfo &info)
{
    Napi::Env env = info.Env();
    irx_id session{};
    std::string text = info[0].ToString();
    irx_member_info *member = nullptr;
    if (election_ == nullptr || !irx_id_parse(text.c_str(), &session)) {
        return env.Null();
    }
    int code = irx_election_member(election_, session, &member);
    if (code != IRX_OK) {
        return code == IRX_ENOMEMBER ? env.Null() : Answer(env, code);
    }
    std::unique_ptr<irx_member_info, decltype(&irx_members_free)> owner(member, irx_members_free);
    return Bytes(env, member->meta, member->meta_length);
}

// send('leader' | 'followers' | 'all' | id, bytes)
Napi::Value Handle::Send(const Napi::CallbackInfo &info)
{
    if (election_ == nullptr) {
        return Answer(info.Env(), IRX_ESTOPPED);
    }
    std::string to = info[0].ToString();
    irx_audience audience = IRX_TO_MEMBER;
    irx_id member{};
    if (to == "leader") {
        audience = IRX_TO_LEADER;
    } else if (to == "followers") {
        audience = IRX_TO_FOLLOWERS;
    } else if (to == "all") {
        audience = IRX_TO_ALL;
    } else if (!irx_id_parse(to.c_str(), &member)) {
        return Answer(info.Env(), IRX_ENOMEMBER);
    }
    uint64_t ticket = 0;
    Data data = info[1].As<Data>();
    int code = irx_election_send(election_, audience, member, data.Data(), data.Length(), &ticket);
    return Ticket(info.Env(), code, ticket);
}

// checkLedger(willRestore): throws if this member refuses jobs.
Napi::Value Handle::CheckLedger(const Napi::CallbackInfo &info)
{
    irx_error error{};
    return !election_ || irx__jobs_check_backend(election_, info[0].ToBoolean(), &error) == IRX_OK
               ? info.Env().Undefined()
               : Throw(info.Env(), make_error_, error);
}

Napi::Value Handle::MarkFenced(const Napi::CallbackInfo &info)
{
    irx__election_mark_fenced(election_);
    return info.Env().Undefined();
}

// checkSaving(): throws if this member refuses publishes.
Napi::Value Handle::CheckSaving(const Napi::CallbackInfo &info)
{
    irx_error error{};
    return irx_election_check_saving(election_, &error) == IRX_OK
               ? info.Env().Undefined()
               : Throw(info.Env(), make_error_, error);
}

// publish(bytes, term): term 0 stands for the present leadership.
Napi::Value Handle::Publish(const Napi::CallbackInfo &info)
{
    uint64_t ticket = 0;
    Data data = info[0].As<Data>();
    const auto term = static_cast<uint64_t>(info[1].ToNumber().Int64Value());
    int code = election_ == nullptr
                   ? IRX_ESTOPPED
                   : irx_election_publish_as(election_, term, data.Data(), data.Length(), &ticket);
    return code == IRX_ECONFIG ? CheckSaving(info) : Ticket(info.Env(), code, ticket);
}

// value(): the bytes of the newest published value that arrived here; none, or null, where there is
// none.
Napi::Value Handle::Published(const Napi::CallbackInfo &info)
{
    Napi::Env env = info.Env();
    if (election_ == nullptr) {
        return env.Null();
    }
    irx_value *value = nullptr;
    int code = irx_election_value(election_, &value);
    if (code != IRX_OK) {
        return Answer(env, code);
    }
    std::unique_ptr<irx_value, decltype(&irx_value_free)> owner(value, irx_value_free);
    return Bytes(env, value->data, value->length);
}

} // namespace interrex
