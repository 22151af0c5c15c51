using System.CommandLine;
using EdgeStory;

var keep = new Option<bool>("--keep") { Description = "keep all processes running at the end, until Ctrl+C" };
var agents = Number("--agents", 0, 0, 100_000, "simulate this many agents with one device each, instead of running the demo");
var seconds = Number("--seconds", 240, 40, 1200, "how long the simulated agents run after the two-minute warm-up");
var records = Number("--records", 10, 0, 1000, "telemetry records that each agent sends with a heartbeat");
var kills = Number("--kills", 0, 0, 1000, "kill a node this many times, each at a different step of the client workflow, and then verify all data");
var command = new RootCommand(
    "Deploys and rolls back functions on three control-plane nodes and five agents while a node is killed. Exits with 1 if a call fails.")
{
    keep,
    agents,
    seconds,
    records,
    kills,
};
command.SetAction((parsed, ct) =>
{
    Func<Stage, Task> play = (parsed.GetValue(agents), parsed.GetValue(kills)) switch
    {
        ( > 0 and var many, _) => stage =>
            new Load(stage, many, parsed.GetValue(records), TimeSpan.FromSeconds(parsed.GetValue(seconds))).RunAsync(ct),
        (_, > 0 and var times) => stage => new Kills(stage, times).RunAsync(ct),
        _ => stage => new Story(stage).RunAsync(ct),
    };
    return Stage.RunAsync(play, parsed.GetValue(keep), ct);
});
return await command.Parse(args).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = TimeSpan.FromSeconds(30) });

static Option<int> Number(string name, int byDefault, int least, int most, string meaning)
{
    var option = new Option<int>(name) { Description = meaning, DefaultValueFactory = _ => byDefault };
    option.Validators.Add(result =>
    {
        var number = result.GetValueOrDefault<int>();
        if (number < least || number > most) result.AddError($"{name} is {number}; {least} to {most} are allowed");
    });
    return option;
}
