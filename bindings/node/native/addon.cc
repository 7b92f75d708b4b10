// The Node addon: the module that JavaScript loads, once per environment.
#include "handle.h"

extern "C" {
#include "features/jobs/job_backend.h"
}

#include <memory>
#include <string>
#include <vector>

namespace interrex
{

// closeAll(): ends every election of this environment at once; those that lead release, best
// effort.
static void CloseAll(const Napi::CallbackInfo &info)
{
    Handle::CloseTogether(RealmOf(info.Env())->open);
}

// closeAtExit(isMainThread): the same, but what has work is released only after the environment.
static void CloseAtExit(const Napi::CallbackInfo &info)
{
    Handle::Exit(*RealmOf(info.Env()), info[0].ToBoolean());
}

// schema(schema | null, namespace | null): the SQL, or null where PostgreSQL can't have such names.
static Napi::Value Schema(const Napi::CallbackInfo &info)
{
    const bool has_schema = info[0].IsString();
    const bool has_namespace = info[1].IsString();
    const std::string schema = has_schema ? info[0].As<Napi::String>() : std::string();
    const std::string name = has_namespace ? info[1].As<Napi::String>() : std::string();
    const char *schema_text = has_schema ? schema.c_str() : nullptr;
    const char *name_text = has_namespace ? name.c_str() : nullptr;
    const size_t length = irx_schema(schema_text, name_text, nullptr, 0);
    std::string text(length, '\0');
    if (length == 0 || irx_schema(schema_text, name_text, text.data(), length + 1) != length) {
        return info.Env().Null();
    }
    return Napi::String::New(info.Env(), text);
}

// fence(store): the text that a resource fences itself with.
static Napi::Value Fence(const Napi::CallbackInfo &info)
{
    const std::string store = info[0].As<Napi::String>();
    const char *text = irx_fence(store.c_str());
    return text ? Napi::String::New(info.Env(), text) : info.Env().Null();
}

// statusPage(): its HTML.
static Napi::Value StatusPage(const Napi::CallbackInfo &info)
{
    return Napi::String::New(info.Env(), irx_status_page());
}

// nearest(word, names): the name that was meant, or null.
static Napi::Value Nearest(const Napi::CallbackInfo &info)
{
    const std::string word = info[0].ToString();
    const Napi::Array names = info[1].As<Napi::Array>();
    std::vector<std::string> texts;
    std::vector<const char *> known;
    for (uint32_t i = 0; i < names.Length(); i++) {
        texts.push_back(names.Get(i).ToString());
    }
    for (const std::string &text : texts) {
        known.push_back(text.c_str());
    }
    const size_t nearest = irx_nearest_name(word.c_str(), known.data(), known.size());
    return nearest < known.size() ? names.Get(static_cast<uint32_t>(nearest)) : info.Env().Null();
}

// trim(text, isName): the setting without what its source added. The text has no zero bytes.
static Napi::Value Trim(const Napi::CallbackInfo &info)
{
    const std::string text = info[0].As<Napi::String>();
    size_t length = 0;
    const char *start = irx_setting_trim(text.c_str(), info[1].ToBoolean(), &length);
    return Napi::String::New(info.Env(), start, length);
}

// partitionOf(bytes, count): the index of a key's partition.
static Napi::Value PartitionOf(const Napi::CallbackInfo &info)
{
    const Napi::Uint8Array key = info[0].As<Napi::Uint8Array>();
    const uint32_t count = info[1].As<Napi::Number>().Uint32Value();
    return Napi::Number::New(info.Env(),
                             Number(irx_partition_of(key.Data(), key.ByteLength(), count)));
}

// drainAdmit(key, isNested, hasWaited, hasCalls): as irx_drain_admit.
static Napi::Value DrainAdmit(const Napi::CallbackInfo &info)
{
    const auto key = static_cast<irx_key_state>(info[0].As<Napi::Number>().Int32Value());
    return Napi::Number::New(info.Env(), irx_drain_admit(key, info[1].ToBoolean(),
                                                         info[2].ToBoolean(), info[3].ToBoolean()));
}

// jitterOffset(election, job, jitter): as irx_jitter_offset.
static Napi::Value JitterOffset(const Napi::CallbackInfo &info)
{
    const std::string election = info[0].As<Napi::String>();
    const std::string job = info[1].As<Napi::String>();
    const int64_t offset =
        irx_jitter_offset(election.c_str(), job.c_str(), info[2].As<Napi::Number>().Int64Value());
    return Napi::Number::New(info.Env(), static_cast<double>(offset));
}

// periodDue(period, offset, from, now): as irx_period_due.
static Napi::Value PeriodDue(const Napi::CallbackInfo &info)
{
    const auto ms = [&info](size_t i) { return info[i].As<Napi::Number>().Int64Value(); };
    const int64_t tick = irx_period_due(ms(0), ms(1), ms(2), ms(3));
    return Napi::Number::New(info.Env(), static_cast<double>(tick));
}

// componentVersion(name): of what is compiled in or loaded, or null.
static Napi::Value ComponentVersion(const Napi::CallbackInfo &info)
{
    const std::string name = info[0].As<Napi::String>();
    const char *version = irx_component_version(name.c_str());
    return version ? Napi::String::New(info.Env(), version) : info.Env().Null();
}

// setDefaultCa(pem): the CAs that Node.js trusts. If they are refused, the system's still count.
static void SetDefaultCa(const Napi::CallbackInfo &info)
{
    const std::string pem = info[0].As<Napi::String>();
    (void)irx_set_default_ca(pem.c_str());
}

// metrics(): the table of metrics, [{name, kind, label, secondLabel?, help}].
static Napi::Value MetricTable(const Napi::CallbackInfo &info)
{
    const Napi::Env env = info.Env();
    Napi::Array table = Napi::Array::New(env);
    const irx_metric *metric;
    for (uint32_t i = 0; (metric = irx_metric_at(i)) != nullptr; i++) {
        Napi::Object row = Napi::Object::New(env);
        row.Set("name", metric->name);
        row.Set("kind", metric->kind);
        row.Set("label", metric->label ? Napi::String::New(env, metric->label) : env.Null());
        if (const char *second = irx_metric_second_label(metric)) {
            row.Set("secondLabel", second);
        }
        row.Set("help", metric->help);
        table.Set(i, row);
    }
    return table;
}

// samples(): what this process has to tell now, {metric: [{value, labels}]}.
static Napi::Value Samples(const Napi::CallbackInfo &info)
{
    const Napi::Env env = info.Env();
    irx_sample *samples = nullptr;
    size_t count = 0;
    irx_samples_take_all(&samples, &count); // without memory there are none
    const std::unique_ptr<irx_sample, decltype(&irx_samples_free)> owner(samples, irx_samples_free);
    Napi::Object by_metric = Napi::Object::New(env);
    Napi::Array list;
    for (size_t i = 0; i < count; i++) {
        const irx_sample &sample = samples[i];
        if (i == 0 || samples[i - 1].metric != sample.metric) {
            list = Napi::Array::New(env);
            by_metric.Set(sample.metric->name, list);
        }
        Napi::Object labels = Napi::Object::New(env);
        labels.Set("name", sample.election);
        if (sample.metric->label) {
            labels.Set(sample.metric->label, sample.label_value);
        }
        if (const char *second = irx_metric_second_label(sample.metric)) {
            labels.Set(second, irx_sample_second_label_value(&sample));
        }
        Napi::Object row = Napi::Object::New(env);
        row.Set("value", sample.value);
        row.Set("labels", labels);
        list.Set(list.Length(), row);
    }
    return by_metric;
}

static Napi::Object Init(Napi::Env env, Napi::Object exports)
{
    env.SetInstanceData(new RealmPointer(std::make_shared<Realm>()));
    exports.Set("version", Napi::String::New(env, IRX_VERSION));
    Napi::Object limits = Napi::Object::New(env);
    limits.Set("meta", static_cast<double>(IRX_OWN_META_MAX));
    limits.Set("message", static_cast<double>(IRX_MESSAGE_MAX));
    limits.Set("value", static_cast<double>(IRX_VALUE_MAX));
    limits.Set("priority", static_cast<double>(IRX_PRIORITY_MAX));
    limits.Set("jobName", static_cast<double>(IRX_JOB_NAME_MAX));
    exports.Set("limits", limits);
    Napi::Object defaults = Napi::Object::New(env);
    defaults.Set("grace", static_cast<double>(IRX_GRACE_DEFAULT_MS));
    defaults.Set("callTimeout", static_cast<double>(IRX_CALL_DEFAULT_MS));
    defaults.Set("signalGrace", static_cast<double>(IRX__SIGNAL_GRACE_MS));
    exports.Set("defaults", defaults);
    Napi::Array options = Napi::Array::New(env);
    for (uint32_t i = 0; irx_option_at(i) != nullptr; i++) {
        options.Set(i, Option(env, *irx_option_at(i)));
    }
    exports.Set("options", options);
    exports.Set("nearest", Napi::Function::New<Nearest>(env, "nearest"));
    exports.Set("trim", Napi::Function::New<Trim>(env, "trim"));
    exports.Set("partitionOf", Napi::Function::New<PartitionOf>(env, "partitionOf"));
    exports.Set("drainAdmit", Napi::Function::New<DrainAdmit>(env, "drainAdmit"));
    exports.Set("jitterOffset", Napi::Function::New<JitterOffset>(env, "jitterOffset"));
    exports.Set("periodDue", Napi::Function::New<PeriodDue>(env, "periodDue"));
    exports.Set("closeAll", Napi::Function::New<CloseAll>(env, "closeAll"));
    exports.Set("closeAtExit", Napi::Function::New<CloseAtExit>(env, "closeAtExit"));
    exports.Set("termination", Termination(env));
    exports.Set("componentVersion", Napi::Function::New<ComponentVersion>(env, "componentVersion"));
    exports.Set("setDefaultCa", Napi::Function::New<SetDefaultCa>(env, "setDefaultCa"));
    exports.Set("fence", Napi::Function::New<Fence>(env, "fence"));
    exports.Set("metrics", Napi::Function::New<MetricTable>(env, "metrics"));
    exports.Set("samples", Napi::Function::New<Samples>(env, "samples"));
    exports.Set("statusPage", Napi::Function::New<StatusPage>(env, "statusPage"));
    exports.Set("schema", Napi::Function::New<Schema>(env, "schema"));
    exports.Set("Handle", Handle::Define(env));
    return exports;
}

NODE_API_MODULE(interrex, Init)

} // namespace interrex
