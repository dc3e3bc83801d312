import type { Reader } from "./payments.ts";

const psql = (query: string): string => `psql -XAt -h /run/postgresql -U postgres bank -c "${query}"`;

export const patroniReader: Reader = {
  primaries: 1,
  state: psql(`select case
  when not pg_is_in_recovery() then 'primary'
  when exists (select from pg_stat_wal_receiver where status = 'streaming') then 'replica'
  else 'outside' end`),
  position: psql("select md5(string_agg(id, ',' order by id)) from payments"),
  ids: psql("select id from payments"),
};
