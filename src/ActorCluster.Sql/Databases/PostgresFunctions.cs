using ActorCluster.Sql.Schema;

namespace ActorCluster.Sql.Databases;

/// <summary>
/// The functions with which views convert text. PostgreSQL cannot index its own casts, because settings such as DateStyle affect them in general.
/// They do not affect these formats. Indexes depend on the results, so a function that changes needs another name.
/// </summary>
static class PostgresFunctions
{
    /// <summary>
    /// A time without an offset would depend on the time zone of the session. PostgreSQL would round to microseconds, which moves the last tick of
    /// a day into the next day. The first and the last day leave the years 1 to 9999 in some time zones, which many drivers cannot read.
    /// The mirror always passes true for has_infinities, but the views and indexes in existing databases depend on that parameter.
    /// </summary>
    const string Time = $"""
        DECLARE
          zone text := ltrim(substr(value, 20), '.0123456789');
        BEGIN
          IF value !~ '{ValueTypes.TimePattern}' THEN RETURN NULL; END IF;
          IF has_infinities AND starts_with(value, '0001-01-01') THEN RETURN '-infinity'; END IF;
          IF has_infinities AND starts_with(value, '9999-12-31') THEN RETURN 'infinity'; END IF;
          RETURN (left(value, least(26, length(value) - length(zone))) || coalesce(nullif(zone, ''), 'Z'))::timestamptz;
        END
        """;

    const string Date = $"BEGIN RETURN CASE WHEN value ~ '{ValueTypes.DatePattern}' THEN value::date END; END";

    /// <summary>The sign of a TimeSpan applies to its days and to its time.</summary>
    const string Interval = $$"""
        BEGIN
          IF value !~ '{{ValueTypes.DurationPattern}}' THEN RETURN NULL; END IF;
          RETURN regexp_replace(regexp_replace(value, '(?<=[.][0-9]{6})[0-9]+', ''), '^(-?)([0-9]+)[.]', E'\\1\\2 days \\1')::interval;
        END
        """;

    /// <summary>Gets the statements that create each function, by its name. Every reader of a view must be able to execute them.</summary>
    public static Dictionary<string, string> All { get; } = new (string Name, string Parameters, string Result, string Body)[]
    {
        ("mirror_time", "value text, has_infinities boolean", "timestamptz", Time),
        ("mirror_date", "value text", "date", Date),
        ("mirror_interval", "value text", "interval", Interval),
    }.ToDictionary(
        function => function.Name,
        function => $"CREATE FUNCTION {function.Name}({function.Parameters}) RETURNS {function.Result} "
            + $"LANGUAGE plpgsql IMMUTABLE STRICT PARALLEL SAFE AS $body${function.Body}$body$; "
            + $"GRANT EXECUTE ON FUNCTION {function.Name}({function.Parameters}) TO PUBLIC",
        StringComparer.Ordinal);
}
