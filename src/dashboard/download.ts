/** A file that the dashboard returns for download instead of an HTML page. */
export interface Download {
  readonly fileName: string;
  /** The media type, such as `text/csv`. */
  readonly type: string;
  readonly body: string;
}
