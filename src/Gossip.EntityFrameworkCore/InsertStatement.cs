using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace Gossip.EntityFrameworkCore;

/// <summary>Inserts one job without saving the app's other changes. Names and types come from the model.</summary>
sealed record InsertStatement(string Sql, IEnumerable<object> Parameters)
{
    public static InsertStatement Of(DbContext context, OutboxJob job)
    {
        var sql = context.GetService<ISqlGenerationHelper>();
        var mapping = context.Set<OutboxJob>().EntityType.GetTableMappings().Single();
        using var command = context.Database.GetDbConnection().CreateCommand();
        List<string> columns = [], values = [];
        List<object> parameters = [];
        foreach (var column in mapping.ColumnMappings)
        {
            if (column.Property.IsPrimaryKey()) continue;
            // An app may add shadow properties to all its entities. They get what SaveChanges would give them.
            if (column.Property.IsShadowProperty() && column.Property.ValueGenerated != default) continue;
            var value = column.Property.PropertyInfo is { } property ? property.GetValue(job) : column.Property.Sentinel;
            var name = $"job{parameters.Count}";
            columns.Add(sql.DelimitIdentifier(column.Column.Name));
            values.Add(sql.GenerateParameterNamePlaceholder(name));
            parameters.Add(column.TypeMapping.CreateParameter(command, sql.GenerateParameterName(name), value, column.Column.IsNullable));
        }
        var table = sql.DelimitIdentifier(mapping.Table.Name, mapping.Table.Schema);
        return new($"INSERT INTO {table} ({string.Join(", ", columns)}) VALUES ({string.Join(", ", values)})", parameters);
    }
}
