// The life of a handle: opening, the channel from the background thread, the ways to end.
#include "handle.h"

extern "C" {
#include "runtime/close.h"
}

#include <string>
#include <vector>

namespace interrex
{

// What an election takes outside the heap of JavaScript, nearly all of it room for events. V8 sees
// only a small object in its place, and would put off collecting it.
constexpr int64_t HELD_BYTES = 84 * 1024;

Handle::Handle(const Napi::CallbackInfo &info)
    : Napi::ObjectWrap<Handle>(info), realm_(RealmOf(info.Env())),
      make_error_(Napi::Persistent(info[2].As<Napi::Function>()))
{
    Napi::Env env = info.Env();
    std::unique_ptr<irx_options, decltype(&irx_options_free)> options(irx_options_new(),
                                                                      irx_options_free);
    if (!options) {
        Answer(env, IRX_ENOMEM);
        return;
    }
    Napi::Array pairs = info[1].As<Napi::Array>();
    for (uint32_t i = 0; i + 1 < pairs.Length(); i += 2) {
        std::string key = pairs.Get(i).ToString();
        std::string value = pairs.Get(i + 1).ToString();
        // A refusal is kept by the options, and irx_election_open reports it.
        (void)irx_options_set(options.get(), key.c_str(), value.c_str());
    }
    const bool has_url = info[0].IsString();
    const std::string url = has_url ? info[0].As<Napi::String>().Utf8Value() : "";

    // The hot question as a function of its own: its data is the handle, so no unwrapping is
    // needed. It holds the handle object, so that the data outlives it.
    napi_value function = nullptr;
    if (napi_create_function(env, "isLeader", NAPI_AUTO_LENGTH, IsLeader, this, &function) ==
        napi_ok) {
        Napi::Object(env, function).Set("handle", info.This());
        info.This().As<Napi::Object>().Set("isLeader", Napi::Value(env, function));
    }

    // Once it is open, nothing here may enter JavaScript. That throws if a worker is being
    // terminated, and no destructor would then take this handle out of the realm.
    irx_error error{};
    int code =
        irx_election_open(&election_, has_url ? url.c_str() : nullptr, options.get(), &error);
    if (code != IRX_OK) {
        election_ = nullptr;
        Throw(env, make_error_, error);
        return;
    }
    realm_->open.insert(this);
    Napi::MemoryManagement::AdjustExternalMemory(env, HELD_BYTES);
}

napi_value Handle::IsLeader(napi_env env, napi_callback_info info)
{
    void *data = nullptr;
    napi_get_cb_info(env, info, nullptr, nullptr, nullptr, &data);
    const Handle *handle = static_cast<Handle *>(data);
    napi_value answer = nullptr;
    napi_get_boolean(env, handle->election_ != nullptr && irx_election_is_leader(handle->election_),
                     &answer);
    return answer;
}

// ---- the channel from the background thread ----------------------------------------------------

void Handle::Ready(void *argument)
{
    Handle *handle = static_cast<Handle *>(argument);
    napi_call_threadsafe_function(handle->channel_, nullptr, napi_tsfn_nonblocking);
}

// Calls handle.onReady(), which takes the events. A null environment means that the channel is
// being dropped; the handle may be gone then.
void Handle::Deliver(napi_env env, napi_value, void *context, void *)
{
    if (env == nullptr) {
        return;
    }
    Handle *handle = static_cast<Handle *>(context);
    Napi::HandleScope scope(env);
    if (handle->election_ == nullptr) {
        return;
    }
    Napi::Object self = handle->Value();
    if (self.IsEmpty()) {
        return;
    }
    napi_value ready = nullptr;
    napi_value result = nullptr;
    if (napi_get_named_property(env, self, "onReady", &ready) != napi_ok) {
        return;
    }
    napi_call_function(env, self, ready, 0, nullptr, &result);
}

bool Handle::OpenChannel(Napi::Env env)
{
    if (channel_ != nullptr) {
        return true;
    }
    if (napi_create_threadsafe_function(env, nullptr, nullptr, Napi::String::New(env, "interrex"),
                                        0, 1, nullptr, nullptr, this, Deliver,
                                        &channel_) != napi_ok) {
        channel_ = nullptr;
        return false;
    }
    // After the channel's own hook, hence run before it: the thread is joined before the channel
    // goes.
    napi_add_env_cleanup_hook(env, EnvironmentEnds, this);
    irx_election_on_ready(election_, Ready, this);
    return true;
}

// A worker is terminated, or the process ends: no JavaScript may run any more.
void Handle::EnvironmentEnds(void *argument)
{
    CloseTogether(static_cast<Handle *>(argument)->realm_->open);
}

// ---- the ways to end ---------------------------------------------------------------------------

// From here on no event pokes, and every question has the answer no; the caller closes the
// election.
irx_election *Handle::Leave()
{
    irx_election *election = election_;
    irx_election_on_ready(election, nullptr, nullptr);
    realm_->open.erase(this);
    Napi::MemoryManagement::AdjustExternalMemory(Env(), -HELD_BYTES);
    election_ = nullptr;
    return election;
}

// The election must not poke it any more: it is closed, or told so here.
void Handle::DropChannel()
{
    if (channel_ == nullptr) {
        return;
    }
    if (election_ != nullptr) {
        irx_election_on_ready(election_, nullptr, nullptr);
    }
    napi_remove_env_cleanup_hook(Env(), EnvironmentEnds, this);
    napi_release_threadsafe_function(channel_, napi_tsfn_abort);
    channel_ = nullptr;
}

void Handle::Close()
{
    if (election_ == nullptr) {
        return;
    }
    irx_election_close(Leave());
    DropChannel();
}

void CloseElections(const std::vector<irx_election *> &elections)
{
    irx__elections_close(elections.data(), elections.size());
}

void Handle::CloseTogether(std::unordered_set<Handle *> handles)
{
    std::vector<irx_election *> elections;
    elections.reserve(handles.size());
    for (Handle *handle : handles) {
        elections.push_back(handle->Leave());
    }
    CloseElections(elections);
    for (Handle *handle : handles) {
        handle->DropChannel();
    }
}

void Handle::KeepLoop(Napi::Env env)
{
    if (channel_ == nullptr) {
        return;
    }
    if (running_ && ((keep_alive_ && !lingers_) || stopping_ || awaited_ > 0)) {
        napi_ref_threadsafe_function(env, channel_);
    } else {
        napi_unref_threadsafe_function(env, channel_);
    }
}

} // namespace interrex
