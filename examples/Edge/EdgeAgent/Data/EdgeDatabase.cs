using Edge.Contracts;
using Microsoft.Data.Sqlite;

namespace EdgeAgent.Data;

/// <summary>
/// The node's SQLite database, whose schema the control plane defines. The database also stores the SQL that undoes each migration, so the node can
/// roll back on its own after an interrupted sync.
/// </summary>
public sealed class EdgeDatabase(string path)
{
    readonly string _connection = new SqliteConnectionStringBuilder { DataSource = path, Pooling = false }.ToString();

    public int Version => File.Exists(path) ? Run(VersionOf) : 0;

    /// <exception cref="SchemaException">The migration's SQL failed; the database is unchanged.</exception>
    public void Migrate(Schema schema) => Change(schema.Version, schema.UpSql, connection =>
    {
        Execute(connection, "CREATE TABLE IF NOT EXISTS edge_migrations (version INTEGER PRIMARY KEY, down_sql TEXT NOT NULL)");
        if (VersionOf(connection) >= schema.Version) return false;
        const string record = "INSERT INTO edge_migrations (version, down_sql) VALUES ($version, $down)";
        Execute(connection, record, ("$version", schema.Version), ("$down", schema.DownSql));
        return true;
    });

    /// <summary>Undoes all migrations after the given version, newest first.</summary>
    /// <exception cref="SchemaException">A migration's undo SQL failed; the database stays at that migration's version.</exception>
    public void ReturnTo(int version)
    {
        while (Version > version)
        {
            var (newest, down) = Run(Newest);
            Change(newest, down, connection =>
            {
                Execute(connection, "DELETE FROM edge_migrations WHERE version = $version", ("$version", newest));
                return true;
            });
        }
    }

    void Change(int version, string sql, Func<SqliteConnection, bool> record) => Run(connection =>
    {
        using var transaction = connection.BeginTransaction();
        try
        {
            if (!record(connection)) return 0;
            Execute(connection, sql);
            transaction.Commit();
            return 0;
        }
        catch (SqliteException e)
        {
            throw new SchemaException(version, e.Message, e);
        }
    });

    T Run<T>(Func<SqliteConnection, T> use)
    {
        using var connection = new SqliteConnection(_connection);
        connection.Open();
        return use(connection);
    }

    static int VersionOf(SqliteConnection connection)
    {
        using var command = connection.CreateCommand();
        command.CommandText = "SELECT count(*) FROM sqlite_master WHERE name = 'edge_migrations'";
        if (Convert.ToInt32(command.ExecuteScalar(), null) == 0) return 0;
        command.CommandText = "SELECT coalesce(max(version), 0) FROM edge_migrations";
        return Convert.ToInt32(command.ExecuteScalar(), null);
    }

    static (int Version, string DownSql) Newest(SqliteConnection connection)
    {
        using var command = connection.CreateCommand();
        command.CommandText = "SELECT version, down_sql FROM edge_migrations ORDER BY version DESC LIMIT 1";
        using var reader = command.ExecuteReader();
        reader.Read();
        return (reader.GetInt32(0), reader.GetString(1));
    }

    static void Execute(SqliteConnection connection, string sql, params ReadOnlySpan<(string Name, object Value)> parameters)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        foreach (var (name, value) in parameters) command.Parameters.AddWithValue(name, value);
        command.ExecuteNonQuery();
    }
}

/// <summary>The exception that is thrown when a migration's SQL fails on this node.</summary>
public sealed class SchemaException(int version, string sqlError, Exception inner) : Exception($"schema {version}: {sqlError}", inner)
{
    public int Version => version;
    public string SqlError => sqlError;
}
