// The calls for jobs. JavaScript has checked the types; the core checks the values.
#include "handle.h"

#include <string>

namespace interrex
{

// onceBegin(request): a ticket.
Napi::Value Handle::OnceBegin(const Napi::CallbackInfo &info)
{
    if (election_ == nullptr) {
        return Answer(info.Env(), IRX_ESTOPPED);
    }
    const auto given = info[0].As<Napi::Object>();
    auto number = [&given](const char *key) { return given.Get(key).ToNumber().Int64Value(); };
    const std::string job = given.Get("job").ToString();
    const std::string schedule = given.Get("schedule").ToString();
    irx_once_request request{};
    request.size = sizeof request;
    request.overlap = static_cast<irx_overlap>(number("overlap"));
    request.attempts = number("attempts");
    request.retry_delay_ms = number("retryDelay");
    request.time_limit_ms = number("timeLimit");
    request.catch_up = number("catchUp");
    irx_once &once = request.once;
    once.job = job.c_str();
    once.tick = number("tick");
    once.grace_ms = number("grace");
    once.retry = given.Get("retry").ToBoolean();
    once.mode = static_cast<irx_once_mode>(number("mode"));
    once.next = number("next");
    once.schedule = given.Get("schedule").IsString() ? schedule.c_str() : nullptr;
    once.window = number("window");
    once.trust_leader = given.Get("trustLeader").ToBoolean();
    uint64_t ticket = 0;
    irx_error error{};
    if (irx_election_once_request(election_, &request, &ticket, &error) != IRX_OK) {
        return Throw(info.Env(), make_error_, error);
    }
    return Ticket(info.Env(), IRX_OK, ticket);
}

// onceEnd(ticket, outcome, isComplete): true if the run counts as interrupted, or is to be repeated.
Napi::Value Handle::OnceEnd(const Napi::CallbackInfo &info)
{
    const auto ticket = static_cast<uint64_t>(info[0].ToNumber().Int64Value());
    const auto outcome = static_cast<irx_job_outcome>(info[1].ToNumber().Int32Value());
    const int code = info[2].ToBoolean() ? irx_election_once_complete(election_, ticket)
                                         : irx_election_once_end(election_, ticket, outcome);
    return Napi::Boolean::New(info.Env(), code != IRX_OK);
}

// onceFail(ticket, name, message): as onceEnd.
Napi::Value Handle::OnceFail(const Napi::CallbackInfo &info)
{
    const auto ticket = static_cast<uint64_t>(info[0].ToNumber().Int64Value());
    const std::string name = info[1].ToString();
    const std::string message = info[2].ToString();
    const int code = irx_election_once_fail(election_, ticket, name.c_str(), message.c_str());
    return Napi::Boolean::New(info.Env(), code != IRX_OK);
}

// onceLastSuccess(ticket): a tick, or null.
Napi::Value Handle::OnceLastSuccess(const Napi::CallbackInfo &info)
{
    const auto ticket = static_cast<uint64_t>(info[0].ToNumber().Int64Value());
    const int64_t tick = irx_election_once_last_success(election_, ticket);
    return tick < 0 ? info.Env().Null() : Napi::Number::New(info.Env(), static_cast<double>(tick));
}

// onceOwed(ticket): { again, next, from, until }, or null.
Napi::Value Handle::OnceOwed(const Napi::CallbackInfo &info)
{
    const auto ticket = static_cast<uint64_t>(info[0].ToNumber().Int64Value());
    irx_owed owed{};
    if (!irx_election_once_owed(election_, ticket, &owed)) {
        return info.Env().Null();
    }
    auto result = Napi::Object::New(info.Env());
    result.Set("again", static_cast<double>(owed.again));
    result.Set("next", static_cast<double>(owed.next));
    result.Set("from", static_cast<double>(owed.from));
    result.Set("until", static_cast<double>(owed.until));
    return result;
}

// onceAborted(ticket): { message, isAbandoned }, or null.
Napi::Value Handle::OnceAborted(const Napi::CallbackInfo &info)
{
    const auto ticket = static_cast<uint64_t>(info[0].ToNumber().Int64Value());
    irx_error why{};
    const irx_abort_state state = irx_election_once_aborted(election_, ticket, &why);
    if (state == IRX_ABORT_NONE) {
        return info.Env().Null();
    }
    auto result = Napi::Object::New(info.Env());
    result.Set("message", Napi::String::New(info.Env(), why.text));
    result.Set("isAbandoned", state == IRX_ABORT_ABANDONED);
    return result;
}

// graceExtension(grace): milliseconds.
Napi::Value Handle::GraceExtension(const Napi::CallbackInfo &info)
{
    const int64_t ms = irx_election_grace_extension_ms(election_, info[0].ToNumber().Int64Value());
    return Napi::Number::New(info.Env(), static_cast<double>(ms));
}

Napi::Value Handle::Jobs(const Napi::CallbackInfo &info)
{
    return Text(info.Env(), irx_election_jobs);
}

Napi::Value Handle::HasRunningJobs(const Napi::CallbackInfo &info)
{
    return Napi::Boolean::New(info.Env(), irx_election_has_running_jobs(election_));
}

// judgeFailure(isHung): an irx_move
Napi::Value Handle::JudgeFailure(const Napi::CallbackInfo &info)
{
    const irx_move move = irx_election_judge_failure(election_, info[0].ToBoolean());
    return Napi::Number::New(info.Env(), static_cast<int>(move));
}

Napi::Value Handle::ResignAfterJobs(const Napi::CallbackInfo &info)
{
    return Answer(info.Env(), irx_election_resign_after_jobs(election_));
}

// workDeclare(name, hasWork). On a closed election, the work itself reports that.
Napi::Value Handle::WorkDeclare(const Napi::CallbackInfo &info)
{
    const std::string name = info[0].ToString();
    const int code = irx_election_work_declare(election_, name.c_str(), info[1].ToBoolean());
    return Answer(info.Env(), code == IRX_ENOMEM ? code : IRX_OK);
}

// workFailing(name, isFailing). It only reports, so it never throws into a supervisor.
Napi::Value Handle::WorkFailing(const Napi::CallbackInfo &info)
{
    const std::string name = info[0].ToString();
    (void)irx_election_work_failing(election_, name.c_str(), info[1].ToBoolean());
    return info.Env().Undefined();
}

// countAdds(queue, outcome, count)
Napi::Value Handle::CountAdds(const Napi::CallbackInfo &info)
{
    const std::string queue = info[0].ToString();
    const auto outcome = static_cast<irx_add_outcome>(info[1].ToNumber().Int32Value());
    irx_election_count_adds(election_, queue.c_str(), outcome, info[2].ToNumber().Uint32Value());
    return info.Env().Undefined();
}

template <bool ShowsUrl> static int ReadProblems(irx_election *election, char **json)
{
    return irx_election_problems(election, ShowsUrl, json);
}

// problems(showsUrl): JSON, or nothing once the election is closed.
Napi::Value Handle::Problems(const Napi::CallbackInfo &info)
{
    return Text(info.Env(), info[0].ToBoolean() ? ReadProblems<true> : ReadProblems<false>);
}

// jobConflict(): its message, or null.
Napi::Value Handle::JobConflict(const Napi::CallbackInfo &info)
{
    irx_error error{};
    return irx_election_job_conflict(election_, &error) ? Napi::String::New(info.Env(), error.text)
                                                        : info.Env().Null();
}

} // namespace interrex
