using System.CommandLine;
using ActorCluster.Client;

namespace ActorCluster.Cli.Workflows;

/// <summary>The arguments and options that several workflow commands share.</summary>
sealed class WorkflowArguments
{
    public Argument<string> Name { get; } = new("name") { Description = "name of the workflow" };

    public Argument<string> Id { get; } = new("id") { Description = "ID of the instance" };

    public Option<string?> IdempotencyKey { get; } =
        new("--idempotency-key") { Description = "a retry with the same key is not executed again", HelpName = "KEY" };

    /// <summary>Creates an option that rejects an empty value, which usually comes from a shell variable that was not set.</summary>
    public static Option<string?> NonEmpty(string name, string helpName, string description)
    {
        var option = new Option<string?>(name) { Description = description, HelpName = helpName };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: "" }]) result.AddError($"{name} is empty. Give it a value, or omit it.");
        });
        return option;
    }

    public WorkflowInstance InstanceOf(ActorClusterClient client, ParseResult parsed) =>
        new(client.Grains, parsed.GetRequiredValue(Name), parsed.GetRequiredValue(Id));
}
