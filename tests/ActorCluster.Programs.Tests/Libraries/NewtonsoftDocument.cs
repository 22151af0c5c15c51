using System.Text.Json;
using System.Text.Json.Serialization;
using Newtonsoft.Json.Linq;

namespace Programs.Libraries;

public interface IDeviceTwin : IGrain
{
    Task<JObject> Patch(JObject patch);
}

public sealed class DeviceTwinState
{
    public JObject Reported { get; set; } = [];
}

public sealed class DeviceTwinGrain : Grain<DeviceTwinState>, IDeviceTwin
{
    public Task<JObject> Patch(JObject patch)
    {
        State.Reported.Merge(patch);
        return Task.FromResult(State.Reported);
    }
}

sealed class JObjectConverter : JsonConverter<JObject>
{
    public override JObject Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
        JObject.Parse(JsonElement.ParseValue(ref reader).GetRawText());

    public override void Write(Utf8JsonWriter writer, JObject value, JsonSerializerOptions options) => writer.WriteRawValue(value.ToString());
}

sealed class NewtonsoftDocument : CorrectProgram
{
    public override void Configure(IServiceCollection services, bool isRestarted) => GrainJson.Register(new JObjectConverter());

    public override async Task RunAsync(Run run)
    {
        var twin = run.Grain<IDeviceTwin>();
        if (!run.IsRestarted) await twin.Patch(new JObject(run.Items.Select(i => new JProperty($"sensor{i}", i))));
        foreach (var n in run.CallNumbers)
        {
            var reported = await twin.Patch(new JObject { ["boots"] = new JArray(n) });
            Assert.Equal(7, (int)reported["sensor7"]!);
            Assert.Equal(Enumerable.Range(1, n), reported["boots"]!.Values<int>());
        }
    }
}
