using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Hosting;

/// <summary>Logs how a node or a client has read the settings that users could understand in two ways.</summary>
static partial class SettingsLog
{
    public static void Write(ILogger logger, IEnumerable<string> interpretations)
    {
        foreach (var interpretation in interpretations) LogInterpretation(logger, interpretation);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Interpretation}")]
    static partial void LogInterpretation(ILogger logger, string interpretation);
}
