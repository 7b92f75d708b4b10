// How the elections of an environment end at its 'exit' event.
//
// What running work has handed to a worker thread or to the thread pool goes on during the other
// listeners. So an election with work only stops here, and is closed once Node.js has ended those
// threads.
#include "handle.h"

extern "C" {
#include "runtime/close.h"
}

#include <cstdlib>
#include <utility>
#include <vector>

namespace interrex
{

// Only the main thread uses it. Never destroyed, because it is read among the static destructors.
static std::vector<irx_election *> &OfTheProcess()
{
    static auto *elections = new std::vector<irx_election *>;
    return *elections;
}

Realm::~Realm()
{
    CloseElections(draining);
}

Napi::Value Handle::WorkCount(const Napi::CallbackInfo &info)
{
    return Napi::Number::New(info.Env(), irx__election_work_count(election_));
}

void Handle::Exit(Realm &realm, bool is_main_thread)
{
    // process.exit() destroys no realm on the main thread.
    std::vector<irx_election *> &draining = is_main_thread ? OfTheProcess() : realm.draining;
    for (Handle *handle : realm.open) { // all first, since a group's stop stops its partitions
        irx__election_note_exit(handle->election_);
    }
    for (Handle *handle : std::unordered_set<Handle *>(realm.open)) {
        if (irx__election_has_work(handle->election_)) {
            draining.push_back(handle->Leave());
            handle->DropChannel();
            irx_election_stop(draining.back());
        }
    }
    if (is_main_thread && !draining.empty()) {
        // Registered this late, it runs before OpenSSL's clean-up. If it fails, the exit counts as
        // a crash.
        (void)std::atexit([] { CloseElections(std::exchange(OfTheProcess(), {})); });
    }
    CloseTogether(realm.open);
}

} // namespace interrex
