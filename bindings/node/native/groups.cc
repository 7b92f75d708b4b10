// A member's standing, and the calls that make an election a group of partitions. The core decides
// the share; JavaScript runs the partitions' elections. The core ignores notes for a null election.
#include "handle.h"

extern "C" {
#include "features/groups/key_map.h"
}

#include <array>
#include <string>
#include <vector>

namespace interrex
{

// setPriority(priority, waits): a ticket, or 0 if nobody waits.
Napi::Value Handle::SetPriority(const Napi::CallbackInfo &info)
{
    uint64_t ticket = 0;
    const int32_t priority = info[0].As<Napi::Number>().Int32Value();
    const int code = election_ == nullptr
                         ? IRX_ESTOPPED
                         : irx_election_set_priority(election_, priority,
                                                     info[1].ToBoolean() ? &ticket : nullptr);
    return Ticket(info.Env(), code, ticket);
}

// setEligible(isEligible, waits): a ticket, or 0 if nobody waits.
Napi::Value Handle::SetEligible(const Napi::CallbackInfo &info)
{
    uint64_t ticket = 0;
    const int code = election_ == nullptr
                         ? IRX_ESTOPPED
                         : irx_election_set_eligible(election_, info[0].ToBoolean(),
                                                     info[1].ToBoolean() ? &ticket : nullptr);
    return Ticket(info.Env(), code, ticket);
}

Napi::Value Handle::BeginIdle(const Napi::CallbackInfo &info)
{
    irx_election_begin_idle(election_);
    return info.Env().Undefined();
}

Napi::Value Handle::NoteUse(const Napi::CallbackInfo &info)
{
    irx_election_note_use(election_);
    return info.Env().Undefined();
}

// divide(names | null, count, weight)
Napi::Value Handle::Divide(const Napi::CallbackInfo &info)
{
    const bool has_names = info[0].IsArray();
    const auto count = static_cast<size_t>(info[1].As<Napi::Number>().Int64Value());
    std::vector<std::string> texts;
    std::vector<const char *> names;
    for (uint32_t i = 0; has_names && i < count; i++) {
        texts.push_back(info[0].As<Napi::Array>().Get(i).ToString());
    }
    names.reserve(texts.size());
    for (const std::string &text : texts) {
        names.push_back(text.c_str());
    }
    irx_error error{};
    if (irx_election_divide(election_, has_names ? names.data() : nullptr, count,
                            info[2].As<Napi::Number>().Uint32Value(), &error) != IRX_OK) {
        return Throw(info.Env(), make_error_, error);
    }
    return info.Env().Undefined();
}

// share(): the indexes of the partitions whose elections are to run here.
Napi::Value Handle::Share(const Napi::CallbackInfo &info)
{
    std::array<bool, IRX_PARTITIONS_MAX> flags{};
    const int code = election_ == nullptr ? IRX_OK : irx_election_share(election_, flags.data());
    if (code != IRX_OK) {
        return Answer(info.Env(), code);
    }
    Napi::Array share = Napi::Array::New(info.Env());
    uint32_t length = 0;
    for (uint32_t index = 0; index < flags.size(); index++) {
        if (flags[index]) {
            share.Set(length++, index);
        }
    }
    return share;
}

// noteOwned(index, isOwned)
void Handle::NoteOwned(const Napi::CallbackInfo &info)
{
    irx_election_note_owned(election_, info[0].As<Napi::Number>().Uint32Value(),
                            info[1].ToBoolean());
}

// noteEnded(index)
void Handle::NoteEnded(const Napi::CallbackInfo &info)
{
    irx_election_note_ended(election_, info[0].As<Napi::Number>().Uint32Value());
}

// noteWorking(index | null, isWorking): null stands for the whole group.
void Handle::NoteWorking(const Napi::CallbackInfo &info)
{
    const size_t index = info[0].IsNull() ? IRX_GROUP : info[0].As<Napi::Number>().Uint32Value();
    irx_election_note_working(election_, index, info[1].ToBoolean());
}

// noteKeys(running, failing)
void Handle::NoteKeys(const Napi::CallbackInfo &info)
{
    irx_election_note_keys(election_, info[0].As<Napi::Number>().Uint32Value(),
                           info[1].As<Napi::Number>().Uint32Value());
}

void Handle::NoteKeyUse(const Napi::CallbackInfo &)
{
    irx__key_map_note_use(election_);
}

// owner(keyBytes): { id, label } or null.
Napi::Value Handle::Owner(const Napi::CallbackInfo &info)
{
    const auto key = info[0].As<Napi::Uint8Array>();
    irx_member_info *member = nullptr;
    if (election_ == nullptr ||
        irx_election_owner(election_, key.Data(), key.ByteLength(), &member) != IRX_OK) {
        return info.Env().Null();
    }
    Napi::Object owner = Napi::Object::New(info.Env());
    owner.Set("id", Id(info.Env(), member->session));
    owner.Set("label", Napi::String::New(info.Env(), member->label));
    irx_members_free(member);
    return owner;
}

// close(): frees a stopped election without waiting for the garbage collector.
void Handle::Free(const Napi::CallbackInfo & /*info*/)
{
    if (!running_) {
        Close();
    }
}

} // namespace interrex
