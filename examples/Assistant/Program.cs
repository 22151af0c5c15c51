using ActorCluster;
using Assistant;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var builder = Host.CreateApplicationBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning).AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Warning);
builder.Services.AddChatClient(new ScriptedModel()).UseFunctionInvocation();
builder.Services
    .AddActorCluster(node =>
    {
        var address = builder.Configuration["listen"] ?? "127.0.0.1:4050";
        (node.Name, node.Listen, node.Seeds, node.Expect) = ("assistant", address, [address], 1);
        node.DataDirectory = builder.Configuration["data"] ?? "data/assistant";
        node.RequestTimeout = TimeSpan.FromMinutes(2);
    })
    .AddGrains();
using var host = builder.Build();
await host.StartAsync();

var stopped = host.WaitForShutdownAsync();
var conversation = host.Services.GetRequiredService<IGrainCaller>().Conversation("ann");
await await Task.WhenAny(stopped, Task.Run(() => ChatAsync(conversation)));
host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
await stopped;

static async Task ChatAsync(IConversation conversation)
{
    var reply = await conversation.LastReply();
    while (true)
    {
        var calls = string.Join(" and ", reply.Pending.Select(call => $"{call.Name}({string.Join(", ", call.Arguments?.Values ?? [])})"));
        Console.WriteLine(reply.Pending.Length == 0 ? reply.Text : $"Approve {calls}? (yes/no)");
        if (Console.ReadLine() is not { } line) return;

        if (reply.Pending.Length == 0) reply = await conversation.Say(line);
        else if (line is "yes" or "no") reply = await conversation.Decide(line == "yes");
    }
}
