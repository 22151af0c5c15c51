using Microsoft.Extensions.Logging;

namespace ActorCluster.Sql.Following;

/// <summary>The log messages of a mirror. They take an error's message instead of the exception, whose data can contain values of rows.</summary>
static partial class MirrorLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "Following {Archive} into {Database}")]
    public static partial void Following(ILogger logger, string archive, string database);

    [LoggerMessage(Level = LogLevel.Information, Message = "Another follower writes to {Database}; waiting for it to stop")]
    public static partial void Waiting(ILogger logger, string database);

    [LoggerMessage(Level = LogLevel.Information, Message = "Loading all of point {Point}: {Reason}")]
    public static partial void Loading(ILogger logger, long point, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Loaded point {Point} of {Time}, with {Rows} states and entries")]
    public static partial void Loaded(ILogger logger, long point, string time, long rows);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Applied point {Point}, with {Changes} changes")]
    public static partial void Applied(ILogger logger, long point, long changes);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Kind '{Kind}': {Note}")]
    public static partial void Note(ILogger logger, string kind, string note);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Rows} row(s) cannot be stored; the table mirror_rejected has the reasons")]
    public static partial void Rejected(ILogger logger, long rows);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The index {Index} is not created: {Reason}")]
    public static partial void NoIndex(ILogger logger, string index, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The rows keep arriving, but {Reason}")]
    public static partial void ViewsBlocked(ILogger logger, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The next point waits, because {Reason}")]
    public static partial void PointBlocked(ILogger logger, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The column {View}.identity now has hyphens, like every Guid; identity_text has none. Check your queries and views: {Dependents}")]
    public static partial void Hyphenated(ILogger logger, string view, string dependents);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The mirror keeps its last point and retries: {Error}")]
    public static partial void Failed(ILogger logger, string error);

    [LoggerMessage(Level = LogLevel.Information, Message = "The mirror has recovered, and has point {Point}")]
    public static partial void Recovered(ILogger logger, long point);

    [LoggerMessage(Level = LogLevel.Error, Message = "The mirror has stopped: {Error}")]
    public static partial void Stopped(ILogger logger, string error);

    [LoggerMessage(Level = LogLevel.Debug, Message = "The error cannot be stored in the database: {Reason}")]
    public static partial void ErrorNotStored(ILogger logger, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The database's files still hold erased rows, because a query reads them. End it, and keep the mirror running or run it again")]
    public static partial void NotPurged(ILogger logger);
}
