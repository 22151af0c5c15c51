using System.CommandLine;
using EdgeStory;

var keep = new Option<bool>("--keep") { Description = "leave all running at the end, until Ctrl+C" };
var agents = Number("--agents", 0, 0, 100_000, "simulate so many agents with a device each, instead of telling the story");
var seconds = Number("--seconds", 240, 40, 1200, "how long they do once the nodes are warm, which takes two minutes");
var records = Number("--records", 10, 0, 1000, "how many records of telemetry each sends with a heartbeat");
var kills = Number("--kills", 0, 0, 1000, "kill a node so many times, each time at another step of what clients do, and compare all afterwards");
var command = new RootCommand(
    "Three control-plane nodes, five agents: functions are deployed and rolled back, a node is killed, calls go on. Exit code 1 when they do not.")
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
