using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace ActorCluster;

/// <summary>Reads a node's settings from a section of the application's configuration.</summary>
sealed class ActorClusterSection(IConfiguration section) : IConfigureOptions<ActorClusterOptions>
{
    /// <summary>Gets the section's unparsable values and unknown keys. Available after <see cref="Configure"/>.</summary>
    public IReadOnlyList<OptionProblem> Problems { get; private set; } = [];

    /// <summary>Returns the full configuration key of a setting, such as <c>ActorCluster:Tokens</c>.</summary>
    public string KeyOf(string field) => section.GetSection(field).Path;

    public bool Has(ActorClusterSetting setting) => ActorClusterSettings.TextOf(section, setting) is not null;

    public void Configure(ActorClusterOptions options)
    {
        var unread = ActorClusterSettings.Apply(options, setting => ActorClusterSettings.TextOf(section, setting));
        Problems = [.. unread, .. ActorClusterSettings.UnknownIn(section)];
    }
}
