namespace ActorCluster.Tables.Calls;

/// <summary>The exception that is thrown instead of sending a request that a table would get wrong until it is migrated.</summary>
/// <param name="table">The table's name.</param>
/// <param name="problem">What the table does, as the predicate of a sentence.</param>
sealed class MigrationRequiredException(string table, string problem) : InvalidOperationException(
    $"Table '{table}' {problem}. Migrate it once with Tables.MigrateAsync<T>(\"{table}\"), where T declares the types of its keys.");
