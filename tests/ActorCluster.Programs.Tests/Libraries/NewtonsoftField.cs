using Newtonsoft.Json.Linq;

namespace Programs.Libraries;

public interface ITranslations : IGrain
{
    Task Upload(string json);
    [ReadOnly] Task<string?> Translate(string key);
}

public sealed class TranslationsState
{
    public string Json { get; set; } = "{}";
}

public sealed class TranslationsGrain : Grain<TranslationsState>, ITranslations
{
    JObject? _parsed;

    public Task Upload(string json)
    {
        (State.Json, _parsed) = (json, null);
        return Task.CompletedTask;
    }

    public Task<string?> Translate(string key) => Task.FromResult((string?)(_parsed ??= JObject.Parse(State.Json))[key]);
}

sealed class NewtonsoftField : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var translations = run.Grain<ITranslations>();
        if (!run.IsRestarted) await translations.Upload(new JObject(run.Items.Select(i => new JProperty($"key{i}", $"text{i}"))).ToString());
        foreach (var n in run.CallNumbers) Assert.Equal($"text{n % 20}", await translations.Translate($"key{n % 20}"));
    }
}
