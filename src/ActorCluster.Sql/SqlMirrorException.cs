namespace ActorCluster.Sql;

/// <summary>The exception that is thrown when a mirror cannot continue until its settings or its database are corrected.</summary>
public sealed class SqlMirrorException(string message) : Exception(message);
